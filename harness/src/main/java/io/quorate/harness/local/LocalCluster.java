package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.Connections;
import io.quorate.harness.os.Ports;
import io.quorate.harness.text.ToolName;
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
 * The processes of a local cluster. Each change is written to {@code cluster.json} before the next
 * is made.
 */
public final class LocalCluster {
  /** States of a node that does not get better by itself. */
  private static final List<String> USELESS = List.of("removed", "halted");

  private static final Duration GRACE = Duration.ofSeconds(10);

  private final Map<String, String> environment;
  private ClusterFile file;

  public LocalCluster(Map<String, String> environment, ClusterFile file) {
    this.environment = environment;
    this.file = file;
  }

  /**
   * A new cluster that does not run yet, in an empty folder.
   *
   * @param settings dotted configuration keys, for all nodes
   * @param environment of the node's processes, as a terminal's: see {@code quorate up}
   */
  public static LocalCluster create(
      Path folder,
      int voters,
      int learners,
      int basePort,
      Map<String, String> settings,
      Map<String, String> environment)
      throws IOException {
    var file = ClusterFile.of(folder, voters, learners, basePort, settings);
    var cluster = new LocalCluster(environment, file);
    cluster.writeConfigs();
    return cluster;
  }

  /** The cluster in {@code folder}, if one was started there. */
  public static Optional<LocalCluster> find(Path folder, Map<String, String> environment)
      throws IOException {
    return ClusterFile.load(folder).map(file -> new LocalCluster(environment, file));
  }

  /** The cluster in {@code folder}; a failure that says how to get one when there is none. */
  public static LocalCluster open(Path folder, Map<String, String> environment) throws IOException {
    return find(folder, environment)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    "there is no local cluster in "
                        + folder
                        + "; `%s up` starts one, --data names another folder"
                            .formatted(ToolName.NAME)));
  }

  public ClusterFile file() {
    return file;
  }

  public Path folder() {
    return file.folder();
  }

  public List<LocalNode> nodes() {
    return file.nodes();
  }

  /** gRPC addresses of all nodes. */
  public List<String> endpoints() {
    return file.endpoints();
  }

  /** The node of that name; a failure that lists the known ones when there is none. */
  public LocalNode node(String name) {
    return file.node(name)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    "there is no node '"
                        + name
                        + "'; there are "
                        + String.join(", ", file.nodes().stream().map(LocalNode::name).toList())));
  }

  /** The node's process; a failure when it does not run. */
  public ProcessHandle process(LocalNode node) {
    return NodeProcess.find(node)
        .orElseThrow(
            () ->
                HarnessException.failed(
                    node.name()
                        + " is not running; `%s start ".formatted(ToolName.NAME)
                        + node.name()
                        + "` starts it"));
  }

  public List<LocalNode> down() {
    return file.nodes().stream().filter(node -> NodeProcess.find(node).isEmpty()).toList();
  }

  /**
   * Starts what does not run and waits until the cluster takes writes and all nodes are there. When
   * one of them ends meanwhile, all that were started are stopped.
   */
  public void up(Duration timeout) throws IOException, InterruptedException {
    var started = down();
    requireDataOrBootstrap();
    requireFreePorts(started);
    start(started);
    file.save();
    try {
      var dead = new Readiness(this, timeout).await();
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
              .formatted(file.folder(), ClusterFile.ALLOW_BOOTSTRAP, ToolName.NAME, file.folder()));
    }
  }

  /**
   * Keeps a node that loses its data from bootstrapping a second cluster, also if a supervisor
   * starts it from its configuration file. A value that the user has set is left alone.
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
      if (Files.notExists(node.config()) // its folder was deleted
          || NodeConfigFile.isFounderWithoutData(file, node)) {
        NodeConfigFile.write(file, node);
      }
      replace(NodeProcess.start(node, environment));
    }
  }

  /**
   * Starts a node that does not run and waits until it accepts connections and has got past what
   * can end a start: its directory, its log, the members that it finds.
   *
   * @return whether it had to be started
   */
  public boolean startAndAwait(LocalNode node, Duration timeout)
      throws IOException, InterruptedException {
    var running = NodeProcess.find(node(node.name()));
    if (running.isPresent()) {
      if (NodeProcess.isPaused(running.get())) {
        throw HarnessException.failed(
            "%s is paused; `%s resume %s` lets it go on"
                .formatted(node.name(), ToolName.NAME, node.name()));
      }
      return false;
    }
    requireFreePorts(List.of(node));
    start(List.of(node));
    var deadline = System.nanoTime() + timeout.toNanos();
    while (!isPastItsStart(node)) {
      if (NodeProcess.find(node(node.name())).isEmpty())
        throw new DeadNode(node).failure(file.settings());
      if (System.nanoTime() >= deadline) {
        throw new HarnessException(
            HarnessException.Kind.NOT_READY,
            node.name() + " runs but does not answer yet; see " + node.log());
      }
      Thread.sleep(50);
    }
    requireUseful(node);
    return true;
  }

  /** One that its cluster removed, say, runs and says why it does nothing. */
  private static void requireUseful(LocalNode node) throws IOException {
    var status = NodeHttp.get(node, "/status");
    if (USELESS.contains(String.valueOf(status.get("state")))) {
      throw HarnessException.failed(
          "%s runs and serves nothing: %s".formatted(node.name(), status.get("reason")));
    }
  }

  /** It serves clients, or it waits for others and says so. */
  private static boolean isPastItsStart(LocalNode node) {
    try {
      var status = NodeHttp.get(node, "/status");
      // A node that has not found its place names no address of its Raft port.
      return says(status, "raft") || says(status, "reason");
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean says(Map<?, ?> status, String field) {
    return status.get(field) instanceof String text && !text.isEmpty();
  }

  /** Asked before anything is started, so that a taken port leaves nothing behind. */
  public void requireFreePorts(List<LocalNode> nodes) {
    nodes.forEach(LocalCluster::requireFreePorts);
  }

  private static void requireFreePorts(LocalNode node) {
    for (int port : node.ports()) {
      if (!Ports.isFree(port)) {
        var owner = Connections.listener(port).map(LocalCluster::describeOwner).orElse("");
        throw HarnessException.failed(
            "port %d, which %s needs, is in use%s; --base-port chooses other ports"
                .formatted(port, node.name(), owner));
      }
    }
  }

  private static String describeOwner(ProcessHandle process) {
    var program = process.info().command().map(path -> " (" + path + ")").orElse("");
    return ", held by process " + process.pid() + program;
  }

  /**
   * Ends these nodes: asked first, all at once, and killed when the grace is over. Answers how each
   * ended.
   */
  public Map<String, String> stop(List<LocalNode> named, Duration grace)
      throws IOException, InterruptedException {
    // As they are now: who started them may know them from before, without their processes.
    var nodes = named.stream().map(node -> node(node.name())).toList();
    var running = new LinkedHashMap<LocalNode, ProcessHandle>();
    for (var node : nodes) NodeProcess.find(node).ifPresent(process -> running.put(node, process));
    for (var process : running.values()) {
      process.destroy();
      try {
        NodeProcess.signal("CONT", process); // a paused one would not see it
      } catch (HarnessException e) {
        if (NodeProcess.exists(process)) throw e; // else it was quicker
      }
    }
    var ends = new LinkedHashMap<String, String>();
    var deadline = System.nanoTime() + grace.toNanos();
    for (var node : nodes) {
      var process = running.get(node);
      if (process == null) {
        ends.put(node.name(), "was not running");
      } else if (ended(process, deadline - System.nanoTime())) {
        ends.put(node.name(), "stopped");
      } else {
        kill(process);
        ends.put(node.name(), "killed after " + grace.toSeconds() + " s");
      }
      replace(node.stopped());
    }
    return ends;
  }

  /** Ends the node at once (SIGKILL). */
  public void kill(LocalNode node, ProcessHandle process) throws IOException, InterruptedException {
    kill(process);
    replace(node.stopped());
  }

  private static void kill(ProcessHandle process) throws InterruptedException {
    process.destroyForcibly();
    if (!ended(process, TimeUnit.SECONDS.toNanos(10))) {
      throw HarnessException.failed(
          "process " + process.pid() + " did not end by SIGKILL within 10 s");
    }
  }

  /*
   * Polled: onExit() of a process that is not our child polls as well, but more slowly, and would wait for ever for one that
   * nobody has collected yet.
   */
  private static boolean ended(ProcessHandle process, long withinNanos)
      throws InterruptedException {
    var deadline = System.nanoTime() + withinNanos;
    while (NodeProcess.exists(process)) {
      if (System.nanoTime() >= deadline) return false;
      Thread.sleep(5);
    }
    return true;
  }

  /** Deletes what {@code up} has made, and the folder itself if nothing else is in it. */
  public void wipe() throws IOException {
    for (var node : file.nodes()) DurableFiles.deleteTree(node.folder());
    Files.deleteIfExists(ClusterFile.path(file.folder()));
    try (var rest = Files.list(file.folder())) {
      if (rest.findAny().isPresent()) return;
    }
    Files.delete(file.folder());
  }

  private void replace(LocalNode node) throws IOException {
    file = file.with(node);
    file.save();
  }
}
