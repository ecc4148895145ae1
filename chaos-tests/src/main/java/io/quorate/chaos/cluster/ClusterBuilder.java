package io.quorate.chaos.cluster;

import io.quorate.chaos.TestLog;
import io.quorate.chaos.network.Network;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.NodeConfigFile;
import io.quorate.harness.local.NodeDirectory;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Configures and starts a {@link Cluster}, and runs tests against it. */
public final class ClusterBuilder {
  private static final Path BASE = Path.of("target", "chaos").toAbsolutePath();
  private static final int TAIL_LINES = 40;

  private final String name;
  private int nodes = 3;
  private int laterNodes;
  private boolean primaryReplica;
  private boolean certificates;
  private boolean tls;
  private boolean hostNames;
  private @Nullable Network network;
  private String preset = "ci";
  private String heap = "256m";
  private List<String> jvm = List.of();
  private NodePlacement site = NodePlacement.LOOPBACK;
  private final Map<String, List<String>> mirrors = new LinkedHashMap<>();
  private final Map<String, String> settings = new LinkedHashMap<>();

  /** The patterns of logged errors that do not fail a test. */
  private final List<Pattern> allowedErrors = new ArrayList<>();

  private UnaryOperator<Map<String, String>> environment = node -> node;
  private Body preparation = cluster -> {};
  private @Nullable Path directory;
  private ServerProgram program = ServerProgram.RELEASED;

  /** Test code that runs against a cluster. */
  @FunctionalInterface
  public interface Body {
    void on(Cluster cluster) throws Exception;
  }

  ClusterBuilder(String name) {
    this.name = name;
    // Shrink the ballast file (disk space that a node reserves for when its disk fills up). At its
    // default size, it would account for most of a test's disk writes.
    settings.put("disk.ballast_bytes", "1MiB");
    // Expire the cursors of abandoned scans quickly. Each cursor holds a read snapshot, and the
    // resource leak check after each test waits until all snapshots are released.
    settings.put("reads.cursor_timeout", "10s");
    // Disable the JIT warm-up that each node runs at startup. Nodes restart often in these tests,
    // so the warm-up would only waste CPU time.
    settings.put("election.warm_up", "false");
  }

  /**
   * Runs the nodes in this JVM, where they start faster and are connected by a {@link
   * Cluster#network}. They cannot be paused, and the options for their processes have no effect.
   */
  public ClusterBuilder inProcess() {
    network = new Network();
    // A node that is being killed cannot reach a successor.
    settings.putIfAbsent("election.transfer_timeout", "100ms");
    return this;
  }

  /**
   * Makes the nodes of an in-process cluster without TLS address each other by the host names of
   * its {@linkplain Network#names name server}. Clients still start with IP addresses.
   */
  public ClusterBuilder hostNames() {
    hostNames = true;
    return this;
  }

  private String advertisedHost(String node, NodePlacement.Location location) {
    return hostNames ? Objects.requireNonNull(network).names().register(node) : location.host();
  }

  /** Sets the number of initial voters. The default is 3. */
  public ClusterBuilder nodes(int count) {
    nodes = count;
    return this;
  }

  /**
   * Sets the number of spare nodes, which a test can add to the cluster later. Spare nodes are not
   * started with the cluster and are not initial members.
   */
  public ClusterBuilder laterNodes(int count) {
    laterNodes = count;
    return this;
  }

  /**
   * Adds a mirror, which is not started with the cluster; see {@link Cluster#start}.
   *
   * @param upstreams the names of the members or mirrors that it follows, in order of preference
   */
  public ClusterBuilder mirror(String mirror, String... upstreams) {
    mirrors.put(mirror, List.of(upstreams));
    return this;
  }

  /**
   * Selects primary-replica mode. The first node is the primary and the other nodes are its
   * replicas; all of them are started.
   *
   * @param mode the replication mode: async, semi-sync or sync
   */
  public ClusterBuilder primary(String mode) {
    primaryReplica = true;
    return set("replication.mode", mode);
  }

  /**
   * Selects the nodes' configuration preset (a named set of defaults). The default is {@code ci},
   * which has long timeouts; use {@code lan} if timing matters to the test.
   */
  public ClusterBuilder preset(String value) {
    preset = value;
    return this;
  }

  /** Sets a configuration key on all nodes. */
  public ClusterBuilder set(String key, String value) {
    settings.put(key, value);
    return this;
  }

  /**
   * Makes the nodes require TLS and enforce access control. The cluster's clients authenticate as
   * the administrator; see {@link Cluster#security}.
   */
  public ClusterBuilder tls() {
    tls = true;
    settings.putIfAbsent("auth.required", "true");
    return certificates();
  }

  /**
   * Creates a CA and certificates without configuring the nodes to use them, for tests that migrate
   * a plaintext cluster.
   */
  public ClusterBuilder certificates() {
    certificates = true;
    return this;
  }

  public ClusterBuilder heap(String size) {
    heap = size;
    return this;
  }

  /**
   * Starts the nodes with {@code quorate server}, which uses the production JVM options and derives
   * the heap size from the memory budget. {@link #heap} then has no effect.
   */
  public ClusterBuilder productionJvm() {
    return program(ServerProgram.LAUNCHER);
  }

  /** Sets extra JVM flags for the nodes. These flags override the default flags. */
  public ClusterBuilder jvm(List<String> flags) {
    jvm = List.copyOf(flags);
    return this;
  }

  public ClusterBuilder site(NodePlacement value) {
    site = value;
    return this;
  }

  /**
   * Sets a function that returns the environment variables of a node's process. The function
   * receives a map in which the key {@code NODE} holds the node's name.
   */
  public ClusterBuilder environment(UnaryOperator<Map<String, String>> variables) {
    environment = variables;
    return this;
  }

  /**
   * Sets the directory for all files of the cluster, instead of a generated one. The directory must
   * be empty.
   */
  public ClusterBuilder in(Path path) {
    directory = path;
    return this;
  }

  /** Sets the program that the nodes run instead of the standard server. */
  public ClusterBuilder program(ServerProgram other) {
    program = other;
    return this;
  }

  /**
   * Allows errors that the test provokes. A log line that contains a match of one of the patterns
   * does not fail the test.
   */
  public ClusterBuilder allowErrors(String... regex) {
    for (var pattern : regex) {
      allowedErrors.add(Pattern.compile(pattern));
    }
    return this;
  }

  /**
   * Sets an action to run after the node directories are created and before the first node starts.
   */
  public ClusterBuilder beforeStart(Body action) {
    preparation = action;
    return this;
  }

  /** Creates the cluster without starting any node. */
  public Cluster build() {
    var directory = directory();
    var locations = new ArrayList<NodePlacement.Location>();
    var members = new ArrayList<String>();
    for (var number = 1; number <= nodes + laterNodes; number++) {
      var location = site.allocate(number);
      locations.add(location);
      if (number <= (primaryReplica ? 1 : nodes)) {
        var host = advertisedHost("n" + number, location);
        members.add("n%d=%s:%d".formatted(number, host, location.basePort()));
      }
    }
    var security = new ClusterSecurity(new CertificateDirectory(directory.resolve("tls")), tls);
    var all = new ArrayList<ClusterNode>();
    for (var number = 1; number <= locations.size(); number++) {
      if (certificates) {
        createCertificate(security, "n" + number, locations.get(number - 1), false);
      }
      all.add(
          node(
              "n" + number,
              directory,
              locations.get(number - 1),
              String.join(",", members),
              security,
              Map.of()));
    }
    var mirrorNodes = createMirrors(directory, all, security);
    Cluster.NodeFactory factory =
        (number, node, own) -> {
          var location = site.allocate(number);
          var mirror = ClusterNode.isMirror(own);
          if (certificates) createCertificate(security, node, location, mirror);
          var joins = !mirror && !own.containsKey("replication.role");
          return node(
              node, directory, location, joins ? String.join(",", members) : "", security, own);
        };
    return new Cluster(
        directory, all, mirrorNodes, primaryReplica, allowedErrors, security, network, factory);
  }

  private List<ClusterNode> createMirrors(
      Path directory, List<ClusterNode> members, ClusterSecurity security) {
    var addresses = new HashMap<String, String>();
    members.forEach(member ->
        addresses.put(member.name(), hostNames ? member.advertisedAddress() : member.address()));
    var locations = new LinkedHashMap<String, NodePlacement.Location>();
    for (var mirror : mirrors.keySet()) {
      var location = site.allocate(addresses.size() + 1);
      locations.put(mirror, location);
      addresses.put(mirror, advertisedHost(mirror, location) + ":" + location.basePort());
    }
    var created = new ArrayList<ClusterNode>();
    for (var mirror : locations.entrySet()) {
      if (certificates) createCertificate(security, mirror.getKey(), mirror.getValue(), true);
      var upstreams =
          Objects.requireNonNull(mirrors.get(mirror.getKey())).stream()
              .map(addresses::get)
              .toList();
      created.add(
          node(
              mirror.getKey(),
              directory,
              mirror.getValue(),
              "",
              security,
              Map.of("mirror.upstreams", String.join(",", upstreams))));
    }
    return created;
  }

  private static void createCertificate(
      ClusterSecurity security, String node, NodePlacement.Location location, boolean mirror) {
    var hosts = List.of(location.host());
    try {
      if (mirror) {
        security.certificates().createMissingMirror(node, hosts);
      } else {
        security.certificates().createMissing("quorate", Map.of(node, hosts));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path directory() {
    return directory != null
        ? directory.toAbsolutePath()
        : BASE.resolve(name + "-" + ProcessHandle.current().pid() + "-" + System.nanoTime());
  }

  private ClusterNode node(
      String node,
      Path directory,
      NodePlacement.Location location,
      String members,
      ClusterSecurity security,
      Map<String, String> ownSettings) {
    var files = new NodeDirectory(directory.resolve(node));
    var config =
        NodeConfigFile.baseSettings("quorate", node, files, location.host(), location.basePort());
    config.put("advertise_host", advertisedHost(node, location));
    if (!members.isEmpty()) config.put("members", members);
    config.put("preset", preset);
    try {
      NodeConfigFile.write(files, config);
      Files.createDirectories(files.data());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var nodeSettings = new LinkedHashMap<>(settings);
    nodeSettings.putAll(ownSettings);
    if (tls) {
      security.certificates().nodeSettings(node).forEach(nodeSettings::putIfAbsent);
    } else if (!site.equals(NodePlacement.LOOPBACK)) {
      nodeSettings.put("insecure", "true");
    }
    var variables = new HashMap<>(environment.apply(new HashMap<>(Map.of("NODE", node))));
    variables.remove("NODE");
    return new ClusterNode(
        node,
        location,
        files,
        new ClusterNode.Launch(program, heap, jvm, Map.copyOf(nodeSettings), variables, network),
        security);
  }

  /** Creates and starts the cluster, and blocks until it accepts writes. */
  public Cluster start() {
    var cluster = build();
    try {
      preparation.on(cluster);
      start(cluster);
      return cluster;
    } catch (Exception | Error e) {
      fail(cluster, e);
      throw new AssertionError("the cluster could not be started", e);
    }
  }

  private void start(Cluster cluster) {
    var begin = System.nanoTime();
    // No existing cluster can contact the only voter of a new one, so it need not wait for that.
    var onlyVoter = primaryReplica || nodes == 1;
    cluster
        .node(1)
        .start(onlyVoter ? new String[] {"membership.bootstrap_delay=0s"} : new String[0]);
    cluster.nodes().subList(1, nodes).forEach(ClusterNode::start);
    if (cluster.isInProcess()) {
      // This leaves the store empty.
      cluster.nodes().subList(0, nodes).forEach(ClusterNode::awaitReady);
    } else {
      cluster.awaitWritable(Duration.ofSeconds(90));
      cluster.nodes().subList(0, nodes).stream()
          .filter(node -> !node.effectiveConfig().etcdAddress().isEmpty())
          .forEach(ClusterNode::awaitReady);
    }
    cluster.awaitAllServing();
    TestLog.line("%s: up after %d ms", name, (System.nanoTime() - begin) / 1_000_000);
  }

  /**
   * Starts a cluster, runs {@code body}, calls {@link Cluster#check} and stops the cluster. On
   * failure, prints the tail of each log and keeps the cluster's directory.
   */
  public void run(Body body) throws Exception {
    var begin = System.nanoTime();
    var cluster = start();
    try {
      body.on(cluster);
      cluster.check();
    } catch (Exception | Error e) {
      fail(cluster, e);
      throw e;
    }
    discardChecked(cluster);
    TestLog.line("%s: done after %d s", name, (System.nanoTime() - begin) / 1_000_000_000);
  }

  /** Stops a cluster that has just passed {@link Cluster#check}, and deletes its directory. */
  public static void discardChecked(Cluster cluster) {
    cluster.killAll();
    discard(cluster);
  }

  /** Closes the cluster and, unless that finds a violation, deletes its directory. */
  public static void discard(Cluster cluster) {
    cluster.close();
    try {
      DurableFiles.deleteTree(cluster.directory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints diagnostics for a failure and stops the cluster. */
  public static void fail(Cluster cluster, Throwable failure) {
    TestLog.line("FAILED: %s", failure);
    TestLog.line("state: %s", cluster.describe());
    for (var node : cluster.nodesAndMirrors()) {
      TestLog.line("last lines of %s (%s):", node, node.log().path());
      System.out.println(node.log().tail(TAIL_LINES));
    }
    cluster.dumpThreads();
    try {
      cluster.close();
    } catch (AssertionError | RuntimeException e) {
      TestLog.line("%s", e);
      failure.addSuppressed(e);
    }
  }
}
