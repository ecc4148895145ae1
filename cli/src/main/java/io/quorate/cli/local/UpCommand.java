package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.backup.BackupProgressPrinter;
import io.quorate.cli.backup.BackupSelector;
import io.quorate.cli.backup.RestoreText;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.ClusterLock;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.NodeConfigFile;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.local.PendingRestarts;
import io.quorate.server.api.InRange;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.config.EtcdSettings;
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
import picocli.CommandLine.Parameters;

/** Implements {@code quorate up}, which creates a local cluster or restarts its stopped nodes. */
@Command(
    name = "up",
    description = {
      "Starts a local cluster, or its stopped nodes, and waits until it accepts writes.",
      "Each node is a background process, and uses three consecutive ports (gRPC, Raft, HTTP). Node"
          + " n1 starts at the base port, n2 at the base port + 10, and so on. Mirrors use the"
          + " ports after those of the members.",
      "With --tls, creates a CA and certificates in DIR/tls, and the nodes require TLS and enforce"
          + " access control. Commands that address this cluster then authenticate as the user"
          + " admin.",
      "If the cluster already exists, starts any stopped nodes. The default --timeout is 60s."
    },
    footer = {
      "",
      "Examples:",
      "  quorate up --nodes 3 --learners 1",
      "  quorate up --mirrors 2",
      "  quorate up --etcd",
      "  quorate up --tls",
      "  quorate up n2"
    })
public final class UpCommand extends Subcommand {
  private static final List<String> MODES = List.of("consensus", ClusterFile.PRIMARY_REPLICA);
  private static final int DEFAULT_NODES = 3;
  private static final int MAX_NODES = 31;

  /** Matches the settings that have a different value on each node. */
  private static final Pattern PER_NODE_SETTINGS =
      Pattern.compile("node\\.(name|data_dir|role|intended)|listen\\..*port");

  private static final Set<String> SHARED_PATHS = Set.of("backup.repository", "backup.key_file");

  /**
   * Matches the settings that {@code quorate up} derives from the cluster's list of nodes. Users
   * may not override these settings, because a node that lost its data could then bootstrap a
   * separate cluster.
   */
  private static final Pattern TOPOLOGY_SETTINGS =
      Pattern.compile(
          "members|replication\\.(role|primary_address)|mirror\\.(upstreams|repository)");

  private static final String CLUSTER = "cluster";
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  @Parameters(
      arity = "0..1",
      paramLabel = "NODE",
      description =
          "Starts only this stopped node or mirror, and waits until it responds and has passed its"
              + " startup checks.")
  private @Nullable String only;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "Number of voters (default: 3). In primary-replica mode, the number of nodes including"
              + " the primary.")
  @InRange(max = MAX_NODES)
  private @Nullable Integer nodes;

  @Option(
      names = "--learners",
      paramLabel = "N",
      description = "Number of non-voting members (default: 0).")
  @InRange(min = 0, max = MAX_NODES)
  private @Nullable Integer learners;

  @Option(
      names = "--mirrors",
      paramLabel = "N",
      description =
          "Number of mirrors, which are read-only nodes that are not members (default: 0). They"
              + " form a chain: m1 follows a member, m2 follows m1, and so on. Can be increased"
              + " for an existing cluster.")
  @InRange(min = 0, max = MAX_NODES)
  private @Nullable Integer mirrors;

  @Option(
      names = "--witness",
      description = {
        "Adds a witness, a node that votes but stores no data, so that a cluster with two data"
            + " nodes can fail over automatically. Sets replication.auto_failover=true."
      })
  private boolean witness;

  @Option(
      names = "--etcd",
      description =
          "Also serves etcd's v3 API, which requires consensus mode. The ports are 2379, 2389 and"
              + " so on, or with another --base-port the one after each node's HTTP port. Same as"
              + " --set etcd.enabled=true; undo it with --unset etcd.enabled.")
  private boolean etcd;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = {
        "Replication mode: consensus (default) or primary-replica.",
        "In consensus mode, a write needs a majority of the voters. In primary-replica mode, n1 is"
            + " the primary and a write waits for one replica.",
        "Use --set replication.mode=async or sync to wait for no replicas or for more, and --set"
            + " replication.auto_failover=true to enable automatic failover."
      })
  private @Nullable String mode;

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description =
          "First port of n1 (default: 7400). Can be changed while the cluster is stopped.")
  @InRange(max = 65_535)
  private @Nullable Integer basePort;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Sets a configuration key on all nodes. May be repeated. Running nodes apply the change"
              + " when they restart, as with `quorate restart`.")
  private Map<String, String> settings = new TreeMap<>();

  @Option(
      names = "--unset",
      paramLabel = "KEY",
      description = "Removes a setting made with --set. May be repeated.")
  private List<String> unset = new ArrayList<>();

  @Option(
      names = "--restore",
      paramLabel = "REPOSITORY",
      description =
          "Starts the new cluster from a backup repository: from the latest point on its current"
              + " timeline, or from the point that --cluster-id, --at, --index or --id selects.")
  private @Nullable String restore;

  @Mixin private BackupSelector selector = new BackupSelector();

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "File that contains the key for an encrypted backup.")
  private @Nullable Path keyFile;

  @Override
  public Integer call() throws Exception {
    if (only != null) return startNode(only);
    if (mode != null && !MODES.contains(mode))
      throw usage("--mode must be one of %s; found '%s'".formatted(String.join(", ", MODES), mode));
    if (restore == null && selector.isSpecified())
      throw usage(selector.arguments() + " requires --restore");
    var startedAt = System.nanoTime();
    if (etcd) enableEtcd();
    settings.keySet().forEach(this::requireShared);
    settings.replaceAll(UpCommand::withAbsolutePath);
    LocalCluster cluster;
    try (var _ = ClusterLock.acquire(root().dataDirectory())) {
      cluster = configure();
    }
    var running = new ArrayList<>(cluster.file().allNodes());
    running.removeAll(cluster.stoppedNodes());
    cluster.up(root().timeoutOr(DEFAULT_TIMEOUT));
    new UpReport(cluster.file(), output(), root().hasDataOption())
        .print(
            Duration.ofNanos(System.nanoTime() - startedAt),
            PendingRestarts.of(cluster.file(), running));
    return ExitCode.OK;
  }

  private int startNode(String name) throws IOException, InterruptedException {
    for (var option : spec().commandLine().getParseResult().matchedOptions()) {
      if (!option.inherited()) {
        throw usage(option.longestName() + " applies to the whole cluster; omit it, or NODE");
      }
    }
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var started = cluster.startAndAwait(cluster.node(name), root().timeoutOr(DEFAULT_TIMEOUT));
    var state = started ? "started" : "was already running";
    KillCommand.printState(output(), name, cluster.node(name).pid(), state);
    return ExitCode.OK;
  }

  private void enableEtcd() {
    var key = EtcdSettings.ENABLED.name();
    if (unset.contains(key) || !settings.getOrDefault(key, "true").equals("true"))
      throw usage("--etcd conflicts with the --set or --unset option for " + key);
    settings.put(key, "true");
  }

  /** Creates the cluster's files, or applies the command-line options to the existing ones. */
  private LocalCluster configure() throws IOException {
    var existing = ClusterFile.load(root().dataDirectory());
    if (restore != null && existing.isPresent()) {
      throw usage(
          "--restore creates a new cluster, but %s already contains one; use --data DIR to choose another directory"
              .formatted(root().dataDirectory()));
    }
    var file =
        applyMirrors(applyTls(existing.isPresent() ? reconfigure(existing.get()) : newCluster()));
    if (etcd && file.mode().equals(ClusterFile.PRIMARY_REPLICA))
      throw usage("--etcd cannot be used in primary-replica mode: " + EtcdSettings.NEEDS_CONSENSUS);
    var secured = existing.filter(before -> before.tls() != file.tls()).isPresent();
    var moved = existing.filter(before -> before.basePort() != file.basePort()).isPresent();
    var extended = file.mirrors().size() > existing.map(old -> old.mirrors().size()).orElse(0);
    var changed = moved || secured || extended || !settings.isEmpty() || !unset.isEmpty();
    if (changed) NodeConfigFile.check(file, terminal().environment());
    var cluster = new LocalCluster(terminal().environment(), file);
    cluster.requireFreePorts(cluster.stoppedNodes());
    cluster.createCertificates();
    if (restore != null) restore(cluster, restore);
    if (existing.isEmpty() || changed) {
      cluster.writeConfigs();
      file.save();
    }
    return cluster;
  }

  /**
   * Applies {@code --tls}. A running plaintext cluster can only be switched through a transitional
   * {@code tls.mode}, because a node that requires TLS cannot reach nodes that do not offer it.
   */
  private ClusterFile applyTls(ClusterFile file) {
    if (!root().hasTlsOption() || file.tls()) return file;
    var secured = file.withTls();
    if (secured.clientsUseTls() && isRunning(file)) {
      throw usage(
          "the cluster in %s is running without TLS; stop it with `quorate down --data %s` first, or begin a rolling migration with --set tls.mode=allow"
              .formatted(file.directory(), file.directory()));
    }
    return secured;
  }

  /** Applies {@code --mirrors}, which can add mirrors but never deletes one. */
  private ClusterFile applyMirrors(ClusterFile file) {
    if (mirrors == null) return file;
    if (mirrors < file.mirrors().size()) {
      throw usage(
          "the cluster in %s has %s, and `up` cannot remove any; stop one with `quorate kill %s`"
              .formatted(
                  file.directory(),
                  PluralFormatter.of(file.mirrors().size(), "mirror"),
                  file.mirrors().getLast().name()));
    }
    return requireValidPorts(file.withMirrors(mirrors));
  }

  private static boolean isRunning(ClusterFile file) {
    return file.allNodes().stream().anyMatch(node -> NodeProcess.find(node).isPresent());
  }

  private void restore(LocalCluster cluster, String repository) throws IOException {
    try (var progress = new BackupProgressPrinter(terminal())) {
      var backups = selector.scope(BackupStore.open(repository, keyFile, progress));
      var plan = selector.select(backups, output());
      var job = new RestoreJob(backups, plan);
      job.checkContents(contents -> {
        if (contents.accessControl() && cluster.file().tlsMode().equals("disabled")) {
          throw usage(
              "backup %s is of a cluster with access control, which refuses clients without TLS; add --tls"
                  .formatted(plan.backup().id()));
        }
      });
      job.into(NodeConfigFile.ofVoters(cluster.file(), terminal().environment()));
      progress.clear();
      output()
          .note(
              plan.entries() == 0
                  ? "Restored backup %s: %s at index %d."
                      .formatted(
                          plan.backup().id(), RestoreText.contents(job), plan.target().index())
                  : "Restored %s: %s."
                      .formatted(RestoreText.target(plan), RestoreText.contents(job)));
    }
  }

  /**
   * Rejects a {@code --set} key that cannot have one user-chosen value for all nodes, because the
   * setting differs per node or is derived from the cluster's list of nodes.
   */
  private void requireShared(String key) {
    if (PER_NODE_SETTINGS.matcher(key).matches())
      throw usage("--set applies to all nodes, but " + key + " must be different on each node");
    if (TOPOLOGY_SETTINGS.matcher(key).matches())
      throw usage(
          key
              + " is derived from the nodes of the local cluster and cannot be set; to change the"
              + " membership, see `quorate node --help`, or docs/runbooks/maintenance.md for nodes"
              + " on other machines");
  }

  private ClusterFile newCluster() {
    requireKnown(Set.of());
    var requested = nodes == null ? DEFAULT_NODES : nodes;
    if (witness) settings.put("replication.auto_failover", "true");
    var nonVoters = learners == null ? 0 : learners;
    var voters = requested;
    if (ClusterFile.PRIMARY_REPLICA.equals(mode)
        || !settings.getOrDefault(ClusterFile.MODE, "consensus").equals("consensus")) {
      settings.putIfAbsent(ClusterFile.MODE, "semi-sync");
      if (!settings.getOrDefault("replication.auto_failover", "false").equals("true")) {
        voters = Math.min(1, requested);
        nonVoters += requested - voters;
      }
    }
    var port = basePort == null ? ClusterFile.DEFAULT_BASE_PORT : basePort;
    if (voters < 1 || nonVoters < 0 || voters + nonVoters > MAX_NODES) {
      throw usage(
          "a local cluster must have 1 to "
              + MAX_NODES
              + " nodes; requested "
              + voters
              + " voters and "
              + nonVoters
              + " learners");
    }
    requireQuorum(requested, voters + nonVoters - 1);
    var file = ClusterFile.of(root().dataDirectory(), voters, nonVoters, port, settings);
    return requireValidPorts(witness ? file.withAddedNode(IntendedRole.WITNESS) : file);
  }

  /**
   * Rejects a {@code replication.sync_quorum} (the number of replicas that must store each write)
   * that exceeds the number of replicas. A witness stores no data and does not count as a replica.
   */
  private void requireQuorum(int requested, int replicas) {
    var quorum = settings.getOrDefault("replication.sync_quorum", "1");
    if ("sync".equals(settings.get(ClusterFile.MODE))
        // Skip values that are not small integers, because configuration validation rejects them.
        && quorum.matches("[0-9]{1,2}")
        && Integer.parseInt(quorum) > replicas) {
      throw usage(
          "replication.sync_quorum %s requires %s data replicas in addition to the leader, but the cluster would have %d%s; lower it, or use --nodes %d"
              .formatted(
                  quorum,
                  quorum,
                  replicas,
                  witness ? " (a witness does not count)" : "",
                  requested + Integer.parseInt(quorum) - replicas));
    }
  }

  private ClusterFile requireValidPorts(ClusterFile file) {
    if (file.basePort() < 1 || file.lastPort() > 65_535)
      throw usage(
          "--base-port "
              + file.basePort()
              + " is out of range; the ports of all nodes must be between 1 and 65535");
    return file;
  }

  /**
   * Applies the command-line options to an existing local cluster. The options must not change the
   * number or roles of the nodes, because membership changes require commands such as {@code node
   * add}.
   */
  private ClusterFile reconfigure(ClusterFile file) {
    if (mode != null && !mode.equals(file.mode())) {
      throw usage(
          "the cluster in %s uses %s mode, which `up` cannot change"
              .formatted(root().dataDirectory(), file.mode()));
    }
    var primary = file.mode().equals(ClusterFile.PRIMARY_REPLICA);
    requireSame("--nodes", nodes, file.voters() + (primary ? file.learners() : 0));
    requireSame("--witness", witness ? 1 : null, file.witnesses());
    requireSame("--learners", learners, file.learners());
    requireKnown(file.settings().keySet());
    var next = applyBasePort(file).withSettings(settings, unset);
    requireUnchanged(CLUSTER, file.name(), next.name());
    requireUnchanged(ClusterFile.MODE, file.mode(), next.mode());
    return next;
  }

  private void requireUnchanged(String key, String before, String now) {
    if (!before.equals(now)) {
      throw usage(
          "the data in %s was created with %s \"%s\" and cannot be changed to \"%s\""
              .formatted(root().dataDirectory(), key, before, now));
    }
  }

  /**
   * Applies {@code --base-port}. All nodes must be stopped, so that each one restarts with the new
   * ports of its peers.
   */
  private ClusterFile applyBasePort(ClusterFile file) {
    if (basePort == null || basePort == file.basePort()) return file;
    if (isRunning(file)) {
      throw usage(
          "the cluster in %s is running with base port %d; stop it with `quorate down --data %s` first"
              .formatted(root().dataDirectory(), file.basePort(), root().dataDirectory()));
    }
    return requireValidPorts(file.withBasePort(basePort));
  }

  private void requireKnown(Set<String> set) {
    for (var key : unset) {
      if (set.contains(key)) continue;
      throw usage(
          "cannot unset %s because it is not set; current settings: %s"
              .formatted(key, set.isEmpty() ? "none" : String.join(", ", new TreeSet<>(set))));
    }
  }

  private void requireSame(String option, @Nullable Integer requested, long actual) {
    if (requested != null && requested != actual) {
      throw usage(
          "the cluster in %s was created with %s %d, not %d; use --data DIR to start another cluster in a different directory"
              .formatted(root().dataDirectory(), option, actual, requested));
    }
  }

  /** Resolves a path that all nodes share, because each node has its own working directory. */
  private static String withAbsolutePath(String key, String value) {
    return SHARED_PATHS.contains(key) && !value.isEmpty() && !value.contains(":/")
        ? Path.of(value).toAbsolutePath().normalize().toString()
        : value;
  }
}
