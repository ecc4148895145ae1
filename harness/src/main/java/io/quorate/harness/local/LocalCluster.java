package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.TcpConnections;
import io.quorate.harness.text.CliCommandName;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Starts, stops and tracks the node processes of a local cluster. Each change is saved to {@code
 * cluster.json} before the next one is made.
 */
public final class LocalCluster {
  /** The node states that require operator intervention. */
  private static final List<String> TERMINAL_STATES = List.of("removed", "halted");

  private static final Duration GRACE = Duration.ofSeconds(10);

  private final Map<String, String> environment;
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
    var file = ClusterFile.of(directory, voters, learners, basePort, settings);
    var cluster = new LocalCluster(environment, file);
    cluster.writeConfigs();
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
    return find(directory, environment)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    "there is no local cluster in "
                        + directory
                        + "; start one with `%s up`, or use --data to specify another directory"
                            .formatted(CliCommandName.NAME)));
  }

  public ClusterFile file() {
    return file;
  }

  public Path directory() {
    return file.directory();
  }

  public List<LocalNode> nodes() {
    return file.nodes();
  }

  /** Returns the gRPC addresses of all nodes. */
  public List<String> endpoints() {
    return file.endpoints();
  }

  /**
   * Returns the node with the given name.
   *
   * @throws HarnessException if there is no such node; the message lists the valid names
   */
  public LocalNode node(String name) {
    return file.node(name)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    "unknown node '"
                        + name
                        + "'; expected one of "
                        + String.join(", ", file.nodes().stream().map(LocalNode::name).toList())));
  }

  /**
   * Returns the process of a node.
   *
   * @throws HarnessException if the node is not running
   */
  public ProcessHandle process(LocalNode node) {
    return NodeProcess.find(node)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    node.name()
                        + " is not running; start it with `%s start ".formatted(CliCommandName.NAME)
                        + node.name()
                        + "`"));
  }

  public List<LocalNode> stoppedNodes() {
    return file.nodes().stream().filter(node -> NodeProcess.find(node).isEmpty()).toList();
  }

  /**
   * Starts all stopped nodes and waits until the cluster accepts writes through every node. If a
   * node exits in the meantime, stops all the nodes that this call started.
   */
  public void up(Duration timeout) throws IOException, InterruptedException {
    var started = stoppedNodes();
    requireDataOrBootstrap();
    requireFreePorts(started);
    start(started);
    file.save();
    try {
      var dead = new ClusterReadinessWaiter(this, timeout).await();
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
    if (hasData() && !file.settings().containsKey(ClusterFile.ALLOW_BOOTSTRAP)) {
      file = file.withSettings(Map.of(ClusterFile.ALLOW_BOOTSTRAP, "false"), List.of());
      writeConfigs();
      file.save();
    }
  }

  public void writeConfigs() throws IOException {
    for (var node : file.nodes()) NodeConfigFile.write(file, node);
  }

  void start(List<LocalNode> nodes) throws IOException {
    for (var node : nodes) {
      // Regenerate the configuration file if the node's directory was deleted, or if the old
      // file would let the node bootstrap a second cluster.
      if (Files.notExists(node.config())
          || NodeConfigFile.wouldBootstrapSecondCluster(file, node)) {
        NodeConfigFile.write(file, node);
      }
      replace(NodeProcess.start(node, environment));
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
    var running = NodeProcess.find(node(node.name()));
    if (running.isPresent()) {
      if (NodeProcess.isPaused(running.get())) {
        throw HarnessException.failed(
            "%s is paused; use `%s resume %s` to resume it"
                .formatted(node.name(), CliCommandName.NAME, node.name()));
      }
      return false;
    }
    requireFreePorts(List.of(node));
    start(List.of(node));
    var deadline = System.nanoTime() + timeout.toNanos();
    while (!hasFinishedStartup(node)) {
      if (NodeProcess.find(node(node.name())).isEmpty())
        throw new NodeStartFailure(node).failure(file.settings());
      if (System.nanoTime() >= deadline) {
        throw new HarnessException(
            HarnessException.Kind.NOT_READY,
            node.name() + " is running but not responding yet; see " + node.log());
      }
      Thread.sleep(50);
    }
    requireServing(node);
    return true;
  }

  /**
   * Throws an exception if the node is running but cannot serve requests, for example because the
   * node was removed from its cluster.
   */
  private static void requireServing(LocalNode node) throws IOException {
    var status = NodeHttpClient.get(node, "/status");
    if (TERMINAL_STATES.contains(String.valueOf(status.get("state")))) {
      throw HarnessException.failed(
          "%s is running but cannot serve requests: %s"
              .formatted(node.name(), status.get("reason")));
    }
  }

  /** Returns whether the node is serving clients or reports that it is waiting for other nodes. */
  private static boolean hasFinishedStartup(LocalNode node) {
    try {
      var status = NodeHttpClient.get(node, "/status");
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
    nodes.forEach(LocalCluster::requireFreePorts);
  }

  private static void requireFreePorts(LocalNode node) {
    for (int port : node.ports()) {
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
    var nodes = requested.stream().map(node -> node(node.name())).toList();
    var running = new LinkedHashMap<LocalNode, ProcessHandle>();
    for (var node : nodes) NodeProcess.find(node).ifPresent(process -> running.put(node, process));
    for (var process : running.values()) {
      process.destroy();
      try {
        // Resume the process in case it is paused, because a paused process cannot handle
        // SIGTERM.
        NodeProcess.signal("CONT", process);
      } catch (HarnessException e) {
        // Ignore the failure if the process has already exited, because it then needs no signal.
        if (NodeProcess.exists(process)) throw e;
      }
    }
    var outcomes = new LinkedHashMap<String, String>();
    var deadline = System.nanoTime() + grace.toNanos();
    for (var node : nodes) {
      var process = running.get(node);
      if (process == null) {
        outcomes.put(node.name(), "was not running");
      } else if (awaitExit(process, deadline - System.nanoTime())) {
        outcomes.put(node.name(), "stopped");
      } else {
        kill(process);
        outcomes.put(node.name(), "killed after " + grace.toSeconds() + " s");
      }
      replace(node.stopped());
    }
    return outcomes;
  }

  /** Kills the node with SIGKILL and waits for its process to exit. */
  public void kill(LocalNode node, ProcessHandle process) throws IOException, InterruptedException {
    kill(process);
    replace(node.stopped());
  }

  private static void kill(ProcessHandle process) throws InterruptedException {
    process.destroyForcibly();
    if (!awaitExit(process, TimeUnit.SECONDS.toNanos(10))) {
      throw HarnessException.failed(
          "process " + process.pid() + " did not exit within 10 s after SIGKILL");
    }
  }

  /*
   * Polls instead of using onExit(). For a process that is not a child of this JVM, onExit() also
   * polls, but more slowly, and it would wait indefinitely for a zombie that has not been reaped.
   */
  private static boolean awaitExit(ProcessHandle process, long timeoutNanos)
      throws InterruptedException {
    var deadline = System.nanoTime() + timeoutNanos;
    while (NodeProcess.exists(process)) {
      if (System.nanoTime() >= deadline) return false;
      Thread.sleep(5);
    }
    return true;
  }

  /**
   * Deletes the files that {@code quorate up} created. Also deletes the cluster directory if
   * nothing else remains in it.
   */
  public void wipe() throws IOException {
    for (var node : file.nodes()) DurableFiles.deleteTree(node.directory());
    Files.deleteIfExists(ClusterFile.path(file.directory()));
    try (var rest = Files.list(file.directory())) {
      if (rest.findAny().isPresent()) return;
    }
    Files.delete(file.directory());
  }

  private void replace(LocalNode node) throws IOException {
    file = file.with(node);
    file.save();
  }
}
