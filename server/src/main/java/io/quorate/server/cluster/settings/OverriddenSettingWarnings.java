package io.quorate.server.cluster.settings;

import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.Setting;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.EpochHistory;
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
 * Finds the settings that the operator has configured on this node but that are not in effect,
 * because the cluster's own state overrides them. Default values never cause a warning.
 */
public final class OverriddenSettingWarnings {
  public static final Duration LOG_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(OverriddenSettingWarnings.class);

  private final NodeConfig config;
  private final Consensus replicator;
  private final boolean witness;
  private final Supplier<Optional<ReplicationModeStatus>> writeQuorum;

  // The warnings that have already been logged. Accessed only by the thread that calls
  // logChanges().
  private final Set<String> logged = new HashSet<>();
  private List<String> previous = List.of();

  /**
   * Creates a checker for settings that are configured on this node but overridden by the cluster.
   *
   * @param witness whether this node is a witness according to its data directory
   * @param writeQuorum the replication mode in effect, or empty in consensus mode
   */
  public OverriddenSettingWarnings(
      NodeConfig config,
      Consensus replicator,
      boolean witness,
      Supplier<Optional<ReplicationModeStatus>> writeQuorum) {
    this.config = config;
    this.replicator = replicator;
    this.witness = witness;
    this.writeQuorum = writeQuorum;
  }

  /**
   * Returns a warning for each configured setting that is not in effect. Each warning names the CLI
   * command that would apply the setting. Thread-safe.
   */
  public List<String> current() {
    List<String> warnings = new ArrayList<>();
    if (witness != (config.get(NodeSettings.ROLE) == IntendedRole.WITNESS)) {
      warnings.add(
          "replication.role and node.role are not in effect: this node %s; change the configuration, or run `quorate node remove %s` and add it again with a new data directory"
              .formatted(witness ? "stays a witness" : "has data and is not a witness", name()));
    }
    Optional<ReplicationModeStatus> effective = writeQuorum.get();
    // A new replica in a group with one voter does not know yet whether that voter is a primary or
    // a consensus leader.
    if (effective.isPresent()
        || replicator.membership().voters().size() > 1
        || replicator.leadership().isLeader()) {
      effective.ifPresentOrElse(
          quorum -> checkReplication(quorum, warnings), () -> checkConsensus(warnings));
    }
    return warnings;
  }

  /**
   * Logs each warning once, but only after two consecutive calls have found it, because startup
   * causes transient false warnings.
   */
  public void logChanges() {
    List<String> now = current();
    logged.retainAll(now);
    now.stream().filter(previous::contains).filter(logged::add).forEach(LOG::warn);
    previous = now;
  }

  private void checkConsensus(List<String> warnings) {
    if (config.get(ReplicationSettings.MODE) != ReplicationMode.CONSENSUS) {
      warnings.add(
          warning(
              ReplicationSettings.MODE,
              config.get(ReplicationSettings.MODE).configName(),
              "consensus",
              "quorate replication auto-failover off && quorate "
                  + modeCommand()
                  + (config.get(ReplicationSettings.AUTO_FAILOVER)
                      ? " && quorate replication auto-failover on"
                      : "")));
    }
  }

  private String modeCommand() {
    ReplicationMode mode = config.get(ReplicationSettings.MODE);
    return "replication mode "
        + mode.configName()
        + (mode == ReplicationMode.SYNC
            ? " --sync-quorum " + config.get(ReplicationSettings.SYNC_QUORUM)
            : "");
  }

  private void checkReplication(ReplicationModeStatus effective, List<String> warnings) {
    EpochHistory history = replicator.origin().history();
    if (history != null && history.pendingMode() != null) {
      warnings.add(
          "the cluster has a temporary primary because a promotion has not completed; run `quorate recover quorum` to elect a leader in %s mode"
              .formatted(history.pendingMode()));
      return;
    }
    if (config.get(EtcdSettings.ENABLED)) {
      warnings.add(
          "etcd.enabled is not in effect in %s mode: %s; remove the setting, or restore a backup into a new consensus cluster"
              .formatted(effective.getMode(), EtcdSettings.NEEDS_CONSENSUS));
    }
    if (config.get(ReplicationSettings.MODE) == ReplicationMode.CONSENSUS) {
      // Suggest semi-sync mode if automatic failover is already enabled, because that combination
      // gives the same guarantees as consensus mode.
      String command =
          "replication " + (effective.getAutoFailover() ? "mode semi-sync" : "auto-failover on");
      if (!effective.getAutoFailover() || !effective.getMode().equals("semi-sync")) {
        check(ReplicationSettings.MODE, "consensus", effective.getMode(), command, warnings);
      }
    } else {

      check(
          ReplicationSettings.MODE,
          config.get(ReplicationSettings.MODE).configName(),
          effective.getMode(),
          modeCommand(),
          warnings);
    }
    if (effective.getMode().equals("sync")) {
      String command =
          "replication mode sync --sync-quorum " + config.get(ReplicationSettings.SYNC_QUORUM);
      check(
          ReplicationSettings.SYNC_QUORUM,
          config.get(ReplicationSettings.SYNC_QUORUM),
          effective.getSyncQuorum(),
          command,
          warnings);
    }
    check(
        ReplicationSettings.AUTO_FAILOVER,
        config.get(ReplicationSettings.AUTO_FAILOVER),
        effective.getAutoFailover(),
        "replication auto-failover "
            + (config.get(ReplicationSettings.AUTO_FAILOVER) ? "on" : "off"),
        warnings);
    boolean primary = replicator.membership().voters().contains(replicator.self());
    if (!effective.getAutoFailover()
        && config.get(ReplicationSettings.ROLE) == ReplicationRole.PRIMARY
        && !primary) {
      check(
          ReplicationSettings.ROLE,
          "primary",
          "replica",
          "leader step-down --to " + name(),
          warnings);
    } else if (!effective.getAutoFailover()
        && config.get(ReplicationSettings.ROLE) == ReplicationRole.REPLICA
        && primary) {
      check(ReplicationSettings.ROLE, "replica", "primary", "leader step-down --to NODE", warnings);
    }
  }

  private void check(
      Setting<?> key,
      Object configured,
      Object effective,
      String subcommand,
      List<String> warnings) {
    if (config.isExplicit(key) && !configured.equals(effective)) {
      warnings.add(warning(key, configured, effective, "quorate " + subcommand));
    }
  }

  private static String warning(
      Setting<?> key, Object configured, Object effective, String command) {
    return "%s is %s in the configuration, but %s is in effect; change the configuration, or run `%s`"
        .formatted(key.name(), configured, effective, command);
  }

  private String name() {
    return replicator.membership().nameOf(replicator.self());
  }
}
