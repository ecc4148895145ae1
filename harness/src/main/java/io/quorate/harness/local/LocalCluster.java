package io.quorate.harness.local;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.HarnessException;
import io.quorate.harness.os.Directories;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.TcpConnections;
import io.quorate.harness.text.CliCommandName;
import io.quorate.server.storage.datadir.DirectoryLock;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Starts, stops and tracks the node processes of a local cluster. Several commands may manage the
 * same cluster at once, so each change rereads and saves {@code cluster.json} while it holds the
 * {@link ClusterLock}.
 */
public final class LocalCluster {
  /** The node states that require operator intervention. */
  private static final List<String> TERMINAL_STATES = List.of("removed", "halted");

  /** The names under which clients reach a local node. */
  private static final List<String> HOSTS = List.of(LocalNode.HOST, "localhost");

  private static final Duration GRACE = Duration.ofSeconds(10);

  private final Map<String, String> environment;

  /** The environment with which each node was running when this object stopped it, by name. */
  private final Map<String, Map<String, String>> formerEnvironments = new ConcurrentHashMap<>();

  private ClusterFile file;

  public LocalCluster(Map<String, String> environment, ClusterFile file) {
    this.environment = environment;
    this.file = file;
  }

  /**
   * Writes the configuration of a new cluster to an empty directory without starting it.
   *
   * @param settings the settings for all nodes, by dotted configuration key
   * @param environment the caller's environment variables, which configure the node processes as
   *     they do for {@code quorate up}
   */
  public static LocalCluster create(
      Path directory,
      int voters,
      int learners,
      int basePort,
      Map<String, String> settings,
      Map<String, String> environment)
      throws IOException {
    return create(ClusterFile.of(directory, voters, learners, basePort, settings), environment);
  }

  /** Writes the configuration of a new cluster, and its certificates if it uses TLS. */
  public static LocalCluster create(ClusterFile file, Map<String, String> environment)
      throws IOException {
    var cluster = new LocalCluster(environment, file);
    try (var _ = ClusterLock.acquire(file.directory())) {
      cluster.createCertificates();
      cluster.writeConfigs();
      file.save();
    }
    return cluster;
  }

  /** Returns the local cluster in a directory, or empty if none was started there. */
  public static Optional<LocalCluster> find(Path directory, Map<String, String> environment)
      throws IOException {
    return ClusterFile.load(directory).map(file -> new LocalCluster(environment, file));
  }

  /**
   * Returns the local cluster in a directory.
   *
   * @throws HarnessException if the directory has no cluster
   */
  public static LocalCluster open(Path directory, Map<String, String> environment)
      throws IOException {
    return find(directory, environment).orElseThrow(() -> notFound(directory));
  }

  private static HarnessException notFound(Path directory) {
    return HarnessException.failed(
        "there is no local cluster in "
            + directory
            + "; start one with `%s up`, or use --data to specify another directory"
                .formatted(CliCommandName.NAME));
  }

  /** Rereads {@code cluster.json}. Returns false if the cluster has been wiped. */
  private boolean reload() throws IOException {
    var current = ClusterFile.load(directory());
    file = current.orElse(file);
    return current.isPresent();
  }

  public ClusterFile file() {
    return file;
  }

  public Path directory() {
    return file.directory();
  }

  /** Returns the members, without the mirrors. */
  public List<LocalNode> nodes() {
    return file.nodes();
  }

  /** Returns the gRPC addresses of the members. */
  public List<String> endpoints() {
    return file.endpoints();
  }

  /** Returns a builder for a client of the members. With TLS, the client is the administrator. */
  public QuorateClientBuilder clientBuilder() {
    var builder = QuorateClient.builder().endpoints(endpoints());
    file.adminTls().ifPresent(builder::tls);
    return builder;
  }

  /**
   * Returns the member or mirror with the given name.
   *
   * @throws HarnessException if there is no such node; the message lists the valid names
   */
  public LocalNode node(String name) {
    return file.node(name)
        .orElseThrow(() ->
            HarnessException.failed(
                "unknown node '"
                    + name
                    + "'; expected one of "
                    + String.join(", ", file.allNodes().stream().map(LocalNode::name).toList())));
  }

  /**
   * Returns the process of a node.
   *
   * @throws HarnessException if the node is not running
   */
  public NodeProcess process(LocalNode node) {
    return NodeProcess.find(node)
        .orElseThrow(() ->
            HarnessException.failed(
                node.name()
                    + " is not running; start it with `%s up ".formatted(CliCommandName.NAME)
                    + node.name()
                    + "`"));
  }

  /** Returns the members and mirrors that are not running. */
  public List<LocalNode> stoppedNodes() {
    return file.allNodes().stream().filter(node -> NodeProcess.find(node).isEmpty()).toList();
  }

  /**
   * Starts all stopped nodes and waits until the cluster accepts writes through every member and
   * every mirror serves reads. If a node exits in the meantime, stops all the nodes that this call
   * started.
   */
  public void up(Duration timeout) throws IOException, InterruptedException {
    List<LocalNode> started;
    try (var _ = ClusterLock.acquire(directory())) {
      if (!reload()) throw notFound(directory());
      started = stoppedNodes();
      requireDataOrBootstrap();
      requireFreePorts(started);
      start(started);
    }
    try {
      var dead = new ClusterReadinessWaiter(this, timeout).await(file.allNodes());
      if (dead.isPresent()) {
        stop(started, GRACE);
        throw dead.get().failure(file.settings());
      }
    } finally {
      forbidBootstrap();
    }
  }

  private boolean hasData() {
    return file.nodes().stream().anyMatch(LocalNode::hasData);
  }

  private void requireDataOrBootstrap() {
    if (!hasData() && "false".equals(file.settings().get(ClusterFile.ALLOW_BOOTSTRAP))) {
      throw HarnessException.failed(
          "no node in %s has data, and %s is false; to create a new, empty cluster, run `%s down --wipe --data %s` first"
              .formatted(
                  file.directory(),
                  ClusterFile.ALLOW_BOOTSTRAP,
                  CliCommandName.NAME,
                  file.directory()));
    }
  }

  /**
   * Disables bootstrapping in the nodes' configuration files. Otherwise, a node that lost its data
   * could create a second cluster when it is restarted, for example by a process supervisor. Does
   * nothing if the user has set {@code membership.allow_bootstrap} explicitly.
   */
  private void forbidBootstrap() throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      if (reload() && hasData() && !file.settings().containsKey(ClusterFile.ALLOW_BOOTSTRAP)) {
        file = file.withSettings(Map.of(ClusterFile.ALLOW_BOOTSTRAP, "false"), List.of());
        writeConfigs();
        file.save();
      }
    }
  }

  /**
   * Updates {@code cluster.json} and the mirrors' configuration files after a mirror was promoted.
   * It remains in the list of mirrors, so that it is still started and stopped, but leaves their
   * chain.
   */
  public void recordPromotedMirrors() throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      if (!reload()) return;
      for (var mirror : file.mirrors()) NodeConfigFile.write(file, mirror);
      file.save();
    }
  }

  /** Writes the configuration file of every node. The caller must hold the {@link ClusterLock}. */
  public void writeConfigs() throws IOException {
    for (var node : file.allNodes()) NodeConfigFile.write(file, node);
  }

  /**
   * Creates the certificates that a cluster with TLS lacks. The caller must hold the {@link
   * ClusterLock}.
   */
  public void createCertificates() throws IOException {
    if (!file.tls()) return;
    var hosts = new LinkedHashMap<String, List<String>>();
    for (var node : file.nodes()) hosts.put(node.name(), HOSTS);
    file.certificates().createMissing(file.name(), hosts);
    for (var mirror : file.mirrors()) file.certificates().createMissingMirror(mirror.name(), HOSTS);
  }

  private void start(List<LocalNode> nodes) throws IOException {
    createCertificates();
    for (var node : nodes) {
      // Regenerate the configuration file if the node's directory was deleted, or if the old
      // file would let the node bootstrap a second cluster.
      if (Files.notExists(node.config())
          || NodeConfigFile.wouldBootstrapSecondCluster(file, node)) {
        NodeConfigFile.write(file, node);
      }
      // A restart from another shell must not drop the node's JVM options or settings.
      var variables = new HashMap<>(formerEnvironments.getOrDefault(node.name(), Map.of()));
      variables.putAll(environment);
      replace(NodeProcess.start(node, variables));
    }
  }

  /**
   * Starts a node if it is not running, and waits until it accepts connections and has passed the
   * startup checks of its data directory, log and cluster membership.
   *
   * @return true if the node was started, or false if it was already running
   */
  public boolean startAndAwait(LocalNode node, Duration timeout)
      throws IOException, InterruptedException {
    if (!startIfStopped(node.name())) return false;
    var deadline = System.nanoTime() + timeout.toNanos();
    var http = new NodeHttpClient(file);
    while (!hasFinishedStartup(http, node)) {
      if (NodeProcess.find(node(node.name())).isEmpty())
        throw new NodeStartFailure(node).failure(file.settings());
      if (System.nanoTime() >= deadline) {
        throw new HarnessException(
            HarnessException.Kind.NOT_READY,
            node.name() + " is running but not responding yet; see " + node.log());
      }
      Thread.sleep(50);
    }
    requireServing(http, node);
    return true;
  }

  /** Starts a node's process without waiting for it. Returns false if it is already running. */
  boolean startIfStopped(String name) throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      if (!reload()) throw notFound(directory());
      var node = node(name);
      requireNotPaused(node);
      if (NodeProcess.find(node).isPresent()) return false;
      requireFreePorts(node);
      start(List.of(node));
      return true;
    }
  }

  /** Fails if the node's process is paused. */
  public void requireNotPaused(LocalNode node) {
    if (NodeProcess.find(node).filter(NodeProcess::isPaused).isPresent()) {
      throw HarnessException.failed(
          "%1$s is paused; use `%2$s kill %1$s --signal CONT` to resume it"
              .formatted(node.name(), CliCommandName.NAME));
    }
  }

  /** Waits until the cluster accepts writes through a member, or until a mirror serves reads. */
  public void awaitReady(String name, Duration timeout) throws InterruptedException {
    var dead = new ClusterReadinessWaiter(this, timeout).await(List.of(node(name)));
    if (dead.isPresent()) throw dead.get().failure(file.settings());
  }

  /**
   * Throws an exception if the node is running but cannot serve requests, for example because the
   * node was removed from its cluster.
   */
  private static void requireServing(NodeHttpClient http, LocalNode node) throws IOException {
    var status = http.get(node, "/status");
    if (TERMINAL_STATES.contains(String.valueOf(status.get("state")))) {
      throw HarnessException.failed(
          "%s is running but cannot serve requests: %s"
              .formatted(node.name(), status.get("reason")));
    }
  }

  /** Returns whether the node is serving clients or reports that it is waiting for other nodes. */
  private static boolean hasFinishedStartup(NodeHttpClient http, LocalNode node) {
    try {
      var status = http.get(node, "/status");
      if (status.get("mirror") instanceof Map<?, ?> mirror) {
        return !"starting".equals(mirror.get("state")) || hasField(mirror, "reason");
      }
      // A node's status includes its Raft address only after the node has joined the cluster.
      return hasField(status, "raft") || hasField(status, "reason");
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean hasField(Map<?, ?> status, String field) {
    return status.get(field) instanceof String text && !text.isEmpty();
  }

  /**
   * Fails if any port of the given nodes is in use. Call this before starting any node, so that a
   * port conflict leaves no files or processes behind.
   */
  public void requireFreePorts(List<LocalNode> nodes) {
    nodes.forEach(this::requireFreePorts);
  }

  private void requireFreePorts(LocalNode node) {
    for (int port : Stream.concat(node.ports().stream(), file.etcdPort(node).stream()).toList()) {
      if (!PortAllocator.isFree(port)) {
        var owner = TcpConnections.listener(port).map(LocalCluster::describeOwner).orElse("");
        throw HarnessException.failed(
            "port %d for %s is in use%s; choose other ports with --base-port"
                .formatted(port, node.name(), owner));
      }
    }
  }

  private static String describeOwner(ProcessHandle process) {
    var program = process.info().command().map(path -> " (" + path + ")").orElse("");
    return " by process " + process.pid() + program;
  }

  /**
   * Sends SIGTERM to all the given nodes, then SIGKILL to those still running after the grace
   * period. Returns a description of how each node stopped, by node name.
   */
  public Map<String, String> stop(List<LocalNode> requested, Duration grace)
      throws IOException, InterruptedException {
    // Look the nodes up again. The caller's LocalNode objects may have been created before the
    // processes started, in which case they contain no PIDs.
    reload();
    var nodes = requested.stream().map(node -> node(node.name())).toList();
    var running = new LinkedHashMap<LocalNode, NodeProcess>();
    for (var node : nodes) NodeProcess.find(node).ifPresent(process -> running.put(node, process));
    running.forEach((node, process) -> formerEnvironments.put(node.name(), process.environment()));
    running.values().forEach(NodeProcess::terminate);
    var outcomes = new LinkedHashMap<String, String>();
    var deadline = System.nanoTime() + grace.toNanos();
    for (var node : nodes) {
      var process = running.get(node);
      if (process == null) {
        outcomes.put(node.name(), "was not running");
      } else if (process.waitFor(Duration.ofNanos(deadline - System.nanoTime()))) {
        outcomes.put(node.name(), "stopped");
      } else {
        process.kill();
        outcomes.put(node.name(), "killed after " + grace.toSeconds() + " s");
      }
      recordStopped(node.name());
    }
    return outcomes;
  }

  /**
   * Kills the node with SIGKILL and waits for its process to exit.
   *
   * @throws HarnessException if the node is not running
   */
  public void kill(LocalNode node) throws IOException {
    process(node).kill();
    recordStopped(node.name());
  }

  /** Clears the node's PID, unless another command has started the node again. */
  private void recordStopped(String name) throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      if (reload() && NodeProcess.find(node(name)).isEmpty()) replace(node(name).stopped());
    }
  }

  /**
   * Deletes the files that {@code quorate up} created. Also deletes the cluster directory if
   * nothing else remains in it.
   *
   * @throws HarnessException if any node is running; nothing was deleted
   */
  public void wipe() throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      reload();
      for (var node : file.allNodes()) requireUnused(node);
      for (var node : file.allNodes()) DurableFiles.deleteTree(node.directory());
      if (file.tls()) DurableFiles.deleteTree(file.certificates().path());
      Files.deleteIfExists(ClusterFile.path(directory()));
    }
    ClusterLock.deleteIfEmpty(directory());
  }

  /**
   * Empties the data directory of one node.
   *
   * @throws HarnessException if the node is running; nothing was deleted
   */
  public void wipeData(String name) throws IOException {
    try (var _ = ClusterLock.acquire(directory())) {
      reload();
      requireUnused(node(name));
      Directories.empty(node(name).data());
    }
  }

  /**
   * Fails if a process uses the node's data directory. Both checks are needed: a node that is still
   * starting has not locked the directory yet, and a node that was started with {@code quorate
   * server} is not listed in {@code cluster.json}.
   */
  private static void requireUnused(LocalNode node) throws IOException {
    var pid = NodeProcess.find(node).map(process -> Long.toString(process.pid()));
    if (pid.isEmpty()) pid = DirectoryLock.holder(node.data());
    if (pid.isPresent()) {
      throw new HarnessException(
          HarnessException.Kind.REFUSED,
          "data directory %s is used by a running process (pid %s), so nothing was deleted; stop the process and try again"
              .formatted(node.data(), pid.get()));
    }
  }

  /** Saves a change to one node. The caller must hold the lock and have reloaded the file. */
  private void replace(LocalNode node) throws IOException {
    file = file.with(node);
    file.save();
  }
}
