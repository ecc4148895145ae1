package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.backup.BackupProgress;
import io.quorate.cli.backup.BackupSelector;
import io.quorate.cli.output.Plural;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.local.NodeConfigFile;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.text.ToolName;
import io.quorate.json.Json;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.RestoreJob;
import io.quorate.server.config.IntendedRole;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate up}. */
@Command(
    name = "up",
    description = {
      "Starts a local cluster of real background processes and waits until it takes writes.",
      "Node i listens on base+10(i-1): gRPC +0, Raft +1, HTTP +2.",
      "A second up on the same folder starts what is down. --timeout is 60s by default."
    },
    footer = {"", "Example:", "  quorate up --nodes 3 --learners 1"})
public final class UpCommand extends Subcommand {
  private static final List<String> MODES = List.of("consensus", ClusterFile.PRIMARY_REPLICA);
  private static final int DEFAULT_NODES = 3;
  private static final int DEFAULT_BASE_PORT = 7400;
  private static final int MOST_NODES = 31;
  private static final Pattern OWN =
      Pattern.compile("node\\.(name|data_dir|intended)|listen\\..*port");

  /** A node that lost its disk would found a cluster of its own, were its members others. */
  private static final Pattern SHAPE =
      Pattern.compile("members|replication\\.(role|primary_address)");

  private static final String CLUSTER = "cluster";
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  @Mixin private DataDirectoryOption data = new DataDirectoryOption();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Voters (default: 3); with a primary, it and its replicas.")
  private @Nullable Integer nodes;

  @Option(
      names = "--learners",
      paramLabel = "N",
      description = "Members without a vote (default: none).")
  private @Nullable Integer learners;

  @Option(
      names = "--witness",
      description = {
        "One node more, which votes and keeps no data: with it one of two nodes takes over by",
        "itself when the other one fails. Sets replication.auto_failover=true."
      })
  private boolean witness;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = {
        "consensus (default): the voters decide by majority. primary-replica: n1 is the primary,",
        "and a write waits for one replica; --set replication.mode=async or sync for none or more,",
        "--set replication.auto_failover=true for replicas that take over by themselves."
      })
  private @Nullable String mode;

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description = "First port of n1 (default: 7400). A cluster that is down may get another.")
  private @Nullable Integer basePort;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "A configuration key for all nodes; may be repeated. Running nodes take it at their next"
              + " start.")
  private Map<String, String> settings = new TreeMap<>();

  @Option(
      names = "--unset",
      paramLabel = "KEY",
      description = "Takes back what --set has set; may be repeated.")
  private List<String> unset = new ArrayList<>();

  @Option(
      names = "--restore",
      paramLabel = "PLACE",
      description =
          "Starts the new cluster from the latest backup on the repository's current timeline.")
  private @Nullable String restore;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "The key of an encrypted backup.")
  private @Nullable Path keyFile;

  @Override
  public Integer call() throws Exception {
    if (mode != null && !MODES.contains(mode))
      throw usage("--mode is one of %s; found '%s'".formatted(String.join(", ", MODES), mode));
    var startedAt = System.nanoTime();
    settings.keySet().forEach(this::requireShared);
    var known = ClusterFile.load(data.path());
    if (restore != null && known.isPresent()) {
      throw usage(
          "--restore begins a new cluster, and %s has one; --data DIR names another folder"
              .formatted(data.path()));
    }
    var file = known.isPresent() ? again(known.get()) : anew();
    var moved = known.filter(before -> before.basePort() != file.basePort()).isPresent();
    var changed = moved || !settings.isEmpty() || !unset.isEmpty();
    if (changed) NodeConfigFile.check(file, terminal().environment());
    var cluster = new LocalCluster(terminal().environment(), file);
    cluster.requireFreePorts(cluster.down());
    if (restore != null) restore(cluster, restore);
    if (known.isEmpty() || changed) cluster.writeConfigs();
    cluster.up(root().timeoutOr(DEFAULT_TIMEOUT));
    report(cluster, Duration.ofNanos(System.nanoTime() - startedAt));
    return ExitCode.OK;
  }

  private void restore(LocalCluster cluster, String place) throws IOException {
    try (var progress = new BackupProgress(terminal())) {
      var backups = BackupStore.open(place, keyFile, progress);
      var backup = BackupSelector.latest(backups, output());
      new RestoreJob(backups, backup)
          .into(NodeConfigFile.ofVoters(cluster.file(), terminal().environment()));
      output()
          .note(
              "Restored backup %s: %s and %s at index %d."
                  .formatted(
                      backup.id(),
                      Plural.of(backup.keys(), "key"),
                      Plural.of(backup.documents(), "document"),
                      backup.index()));
    }
  }

  /** What differs from node to node cannot be set for all. */
  private void requireShared(String key) {
    if (OWN.matcher(key).matches())
      throw usage("--set is for all nodes, and each has a " + key + " of its own");
    if (SHAPE.matcher(key).matches())
      throw usage(
          key
              + " follows from the nodes that up starts; to change them see `quorate node --help`,"
              + " and runbooks.md for nodes on other machines");
  }

  private ClusterFile anew() {
    requireKnown(Set.of());
    var asked = nodes == null ? DEFAULT_NODES : nodes;
    if (witness) settings.put("replication.auto_failover", "true");
    var others = learners == null ? 0 : learners;
    var voters = asked;
    if (ClusterFile.PRIMARY_REPLICA.equals(mode)
        || !settings.getOrDefault(ClusterFile.MODE, "consensus").equals("consensus")) {
      settings.putIfAbsent(ClusterFile.MODE, "semi-sync");
      if (!settings.getOrDefault("replication.auto_failover", "false").equals("true")) {
        voters = Math.min(1, asked);
        others += asked - voters;
      }
    }
    var port = basePort == null ? DEFAULT_BASE_PORT : basePort;
    if (voters < 1 || others < 0 || voters + others > MOST_NODES) {
      throw usage(
          "a local cluster has 1 to "
              + MOST_NODES
              + " nodes; asked for "
              + voters
              + " voters and "
              + others
              + " learners");
    }
    requireQuorum(asked, voters + others - 1);
    var file = ClusterFile.of(data.path(), voters, others, port, settings);
    return requireRoom(witness ? file.plus(IntendedRole.WITNESS) : file);
  }

  /** A witness has no data, so no write waits for it. */
  private void requireQuorum(int asked, int replicas) {
    var quorum = settings.getOrDefault("replication.sync_quorum", "1");
    if ("sync".equals(settings.get(ClusterFile.MODE))
        && quorum.matches("[0-9]{1,2}") // else the configuration says what is wrong
        && Integer.parseInt(quorum) > replicas) {
      throw usage(
          "replication.sync_quorum %s wants each write on %s replicas with data besides the leader, and there would be %d%s: lower it, or ask for --nodes %d"
              .formatted(
                  quorum,
                  quorum,
                  replicas,
                  witness ? " (a witness is none)" : "",
                  asked + Integer.parseInt(quorum) - replicas));
    }
  }

  private ClusterFile requireRoom(ClusterFile file) {
    if (file.basePort() < 1 || file.lastPort() > 65_535)
      throw usage("no room for the nodes' ports from --base-port " + file.basePort() + " on");
    return file;
  }

  /**
   * What exists keeps its shape: changing it is the cluster's own affair ({@code node add}), not
   * that of its processes.
   */
  private ClusterFile again(ClusterFile file) {
    if (mode != null && !mode.equals(file.mode())) {
      throw usage(
          "the cluster in %s replicates by %s, which up cannot change"
              .formatted(data.path(), file.mode()));
    }
    var primary = file.mode().equals(ClusterFile.PRIMARY_REPLICA);
    requireSame("--nodes", nodes, file.voters() + (primary ? file.learners() : 0));
    requireSame("--witness", witness ? 1 : null, file.witnesses());
    requireSame("--learners", learners, file.learners());
    requireKnown(file.settings().keySet());
    var next = moved(file).withSettings(settings, unset);
    requireLikeData(CLUSTER, file.name(), next.name());
    requireLikeData(ClusterFile.MODE, file.mode(), next.mode());
    return next;
  }

  private void requireLikeData(String key, String before, String now) {
    if (!before.equals(now)) {
      throw usage(
          "the data in %s is of %s \"%s\", which a setting cannot change to \"%s\""
              .formatted(data.path(), key, before, now));
    }
  }

  /** All nodes are told of all new ports, so that they find one another. */
  private ClusterFile moved(ClusterFile file) {
    if (basePort == null || basePort == file.basePort()) return file;
    if (file.nodes().stream().anyMatch(node -> NodeProcess.find(node).isPresent())) {
      throw usage(
          "the cluster in %s runs on ports from %d on; `quorate down --data %s` first"
              .formatted(data.path(), file.basePort(), data.path()));
    }
    return requireRoom(file.at(basePort));
  }

  private void requireKnown(Set<String> set) {
    for (var key : unset) {
      if (set.contains(key)) continue;
      throw usage(
          "--unset %s: it is not set; set are: %s"
              .formatted(key, set.isEmpty() ? "none" : String.join(", ", new TreeSet<>(set))));
    }
  }

  private void requireSame(String option, @Nullable Integer asked, long actual) {
    if (asked != null && asked != actual) {
      throw usage(
          "%s has a cluster with %s %d, not %d; --data DIR starts another one in a folder of its own"
              .formatted(data.path(), option, actual, asked));
    }
  }

  private void report(LocalCluster cluster, Duration took) {
    var file = cluster.file();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("nodes", file.nodes().stream().map(LocalNode::toJson).toList())
                  .add("endpoints", file.endpoints())
                  .add("data_dir", file.folder().toString())
                  .add("took_ms", took.toMillis()));
      return;
    }
    output().line("Ready after %.1f s.".formatted(took.toMillis() / 1_000.0));
    for (var node : file.nodes()) {
      output()
          .line(
              "  %s  gRPC %s  HTTP http://%s  process %d%s"
                  .formatted(
                      node.name(),
                      node.grpc(),
                      node.http(),
                      node.pid(),
                      // Who is the primary may have changed: status tells.
                      node.intended() == IntendedRole.WITNESS
                              || (node.intended() == IntendedRole.LEARNER
                                  && !file.mode().equals(ClusterFile.PRIMARY_REPLICA))
                          ? "  " + node.intended().configName()
                          : ""));
    }
    output().text(next(file));
  }

  private String next(ClusterFile file) {
    var elsewhere =
        file.basePort() == DEFAULT_BASE_PORT
            ? ""
            : "  export QUORATE_ENDPOINTS=" + String.join(",", file.endpoints()) + "\n";
    var folder = data.isDefault() ? "" : " --data " + file.folder();
    return "Try next:\n"
        + elsewhere
        + "  %s kv put user:1 Ada\n".formatted(ToolName.NAME)
        + "  %s kv get user:1\n".formatted(ToolName.NAME)
        + "  %s status\n".formatted(ToolName.NAME)
        + "  %s kill n1".formatted(ToolName.NAME)
        + folder
        + "\n"
        + "  %s down".formatted(ToolName.NAME)
        + folder
        + "\n";
  }
}
