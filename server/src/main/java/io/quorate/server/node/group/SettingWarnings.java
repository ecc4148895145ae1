package io.quorate.server.node.group;

import io.quorate.cluster.Settings;
import io.quorate.proto.v1.ReplicationRule;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.raft.Consensus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the settings that the operator has configured on this node but that are not in force,
 * because the cluster's own state overrides them. Default values never cause a warning.
 */
final class SettingWarnings {
  static final Duration LOG_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(SettingWarnings.class);

  private final NodeConfig config;
  private final Consensus replicator;
  private final boolean witness;
  private final Supplier<Optional<ReplicationRule>> rule;
  private final Supplier<Optional<Settings>> replicated;

  // Only touched by the thread that calls logChanges().
  private final Set<String> logged = new HashSet<>();
  private List<String> previous = List.of();

  /**
   * @param witness whether this node is a witness according to its data directory
   * @param rule the replication mode in force; empty in consensus mode
   * @param replicated the replicated settings; empty while the state is closed
   */
  SettingWarnings(
      NodeConfig config,
      Consensus replicator,
      boolean witness,
      Supplier<Optional<ReplicationRule>> rule,
      Supplier<Optional<Settings>> replicated) {
    this.config = config;
    this.replicator = replicator;
    this.witness = witness;
    this.rule = rule;
    this.replicated = replicated;
  }

  /** Returns one sentence for each such setting, with the command that changes it. Thread-safe. */
  List<String> current() {
    List<String> warnings = new ArrayList<>();
    if (witness != (config.node().intended() == IntendedRole.WITNESS)) {
      warnings.add(
          "replication.role and node.intended are not in force: this node %s; change the configuration, or run `quorate node remove %s` and add it again with a new data directory"
              .formatted(witness ? "stays a witness" : "has data and is not a witness", name()));
    }
    Optional<ReplicationRule> inForce = rule.get();
    // A new replica of a single voter does not know yet whether that voter is a primary.
    if (inForce.isPresent()
        || replicator.membership().voters().size() > 1
        || replicator.leadership().leads()) {
      inForce.ifPresentOrElse(it -> checkReplication(it, warnings), () -> checkConsensus(warnings));
      replicated.get().ifPresent(settings -> checkReplicated(settings, warnings));
    }
    return warnings;
  }

  /**
   * Logs each warning once, after two consecutive calls have found it: startup causes false ones.
   */
  void logChanges() {
    List<String> now = current();
    logged.retainAll(now);
    now.stream().filter(previous::contains).filter(logged::add).forEach(LOG::warn);
    previous = now;
  }

  private void checkConsensus(List<String> warnings) {
    NodeConfig.Replication wanted = config.replication();
    if (wanted.mode() != ReplicationMode.CONSENSUS) {
      warnings.add(
          warning(
              "replication.mode",
              wanted.mode().word(),
              "consensus",
              "quorate replication auto-failover off"));
    }
  }

  private void checkReplication(ReplicationRule inForce, List<String> warnings) {
    NodeConfig.Replication wanted = config.replication();
    if (wanted.mode() == ReplicationMode.CONSENSUS) {
      // Semi-sync with automatic failover gives the guarantees of consensus mode.
      String command = inForce.getAutoFailover() ? "mode semi-sync" : "auto-failover on";
      if (!inForce.getAutoFailover() || !inForce.getMode().equals("semi-sync")) {
        check("replication.mode", "consensus", inForce.getMode(), command, warnings);
      }
    } else {
      boolean sync = wanted.mode() == ReplicationMode.SYNC;
      String command =
          "mode " + wanted.mode().word() + (sync ? " --sync-quorum " + wanted.syncQuorum() : "");
      check("replication.mode", wanted.mode().word(), inForce.getMode(), command, warnings);
    }
    if (inForce.getMode().equals("sync")) {
      String command = "mode sync --sync-quorum " + wanted.syncQuorum();
      check(
          "replication.sync_quorum",
          wanted.syncQuorum(),
          inForce.getSyncQuorum(),
          command,
          warnings);
    }
    check(
        "replication.auto_failover",
        wanted.autoFailover(),
        inForce.getAutoFailover(),
        "auto-failover " + (wanted.autoFailover() ? "on" : "off"),
        warnings);
    boolean primary = replicator.membership().voters().contains(replicator.self());
    if (!inForce.getAutoFailover() && wanted.role() == ReplicationRole.PRIMARY && !primary) {
      check("replication.role", "primary", "replica", "promote --node " + name(), warnings);
    } else if (!inForce.getAutoFailover() && wanted.role() == ReplicationRole.REPLICA && primary) {
      check("replication.role", "replica", "primary", "promote --node NODE", warnings);
    }
  }

  private void check(
      String key, Object configured, Object inForce, String verb, List<String> warnings) {
    if (config.explicitKeys().contains(key) && !configured.equals(inForce)) {
      warnings.add(warning(key, configured, inForce, "quorate replication " + verb));
    }
  }

  /** The leader's configuration decides these: see {@link SettingsPublisher}. */
  private void checkReplicated(Settings inForce, List<String> warnings) {
    if (replicator.leadership().leads()) {
      return;
    }
    NodeConfig.ChangeLog changes = config.changeLog();
    boolean suspendedForFullDisks = inForce.changeLogBytes() == 1;
    if (!suspendedForFullDisks) {
      checkReplicated(
          "change_log.operations",
          changes.operations(),
          inForce.changeLogOperations(),
          "",
          warnings);
      checkReplicated("change_log.bytes", changes.bytes(), inForce.changeLogBytes(), "", warnings);
    }
    checkReplicated(
        "change_log.age", changes.age().toMillis(), inForce.changeLogAgeMs(), "ms", warnings);
    checkReplicated(
        "session.ttl", config.session().ttl().toMillis(), inForce.sessionTtlMs(), "ms", warnings);
  }

  private void checkReplicated(
      String key, long configured, long inForce, String unit, List<String> warnings) {
    if (config.explicitKeys().contains(key) && configured != inForce) {
      warnings.add(
          "%s is %d%s in the configuration, but the leader's value %d%s is in force; set the same value on all nodes and restart the leader, or run `quorate %s %s`"
              .formatted(
                  key,
                  configured,
                  unit,
                  inForce,
                  unit,
                  replicator.hasPrimary() ? "replication promote --node" : "leader transfer",
                  name()));
    }
  }

  private static String warning(String key, Object configured, Object inForce, String command) {
    return "%s is %s in the configuration, but %s is in force; change the configuration, or run `%s`"
        .formatted(key, configured, inForce, command);
  }

  private String name() {
    return replicator.membership().nameOf(replicator.self());
  }
}
