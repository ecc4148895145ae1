package io.quorate.chaos.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.quorate.chaos.Await;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.invariant.NodeProbe;
import io.quorate.chaos.network.Network;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.local.NodeDirectory;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.Directories;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.ServerNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * One node of a test cluster: its directory, its network location and, while it runs, its process
 * or its instance in this JVM. Not thread-safe.
 */
public final class ClusterNode {
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(30);

  private final String name;
  private final NodeDirectory files;
  private final Launch launch;
  private final ClusterSecurity security;
  private volatile NodePlacement.Location location;
  private volatile ServerProgram program;
  private volatile SingleNodeClient direct;

  /** The text that marks the end of a JVM thread dump in the node's log. */
  private static final String END_OF_DUMP = "JNI global refs";

  private volatile @Nullable RunningNode process;
  private volatile boolean paused;
  private final Map<String, String> settings;
  private final List<Object> interceptors = new ArrayList<>();
  private @Nullable QuorateClient client;
  private final List<QuorateClient> separateClients = new ArrayList<>();

  /**
   * The parameters for starting the node.
   *
   * @param network the network of an in-process cluster, or null to start a process
   */
  record Launch(
      ServerProgram program,
      String heap,
      List<String> jvm,
      Map<String, String> settings,
      Map<String, String> environment,
      @Nullable Network network) {}

  ClusterNode(
      String name,
      NodePlacement.Location location,
      NodeDirectory files,
      Launch launch,
      ClusterSecurity security) {
    this.security = security;
    this.name = name;
    this.location = location;
    this.program = launch.program();
    this.files = files;
    this.launch = launch;
    this.settings = new LinkedHashMap<>(launch.settings());
    this.direct = new SingleNodeClient(address(), security.channelCredentials());
  }

  public String name() {
    return name;
  }

  /** Returns the gRPC address as {@code host:port}. */
  public String address() {
    return location.host() + ":" + location.basePort();
  }

  /** Returns the gRPC address that other nodes use; see {@link ClusterBuilder#hostNames}. */
  public String advertisedAddress() {
    return effectiveConfig().grpcAddress();
  }

  /** Returns the HTTP address as {@code host:port}. */
  public String http() {
    return location.host() + ":" + (location.basePort() + 2);
  }

  /** Returns the address of etcd's API as {@code host:port}. */
  public String etcd() {
    return location.host() + ":" + (location.basePort() + 3);
  }

  /** Returns the TCP port of the gRPC server. */
  public int port() {
    return location.basePort();
  }

  /** Returns the configuration file, which lacks the settings that a test sets. */
  public Path config() {
    return files.config();
  }

  public Path data() {
    return files.data();
  }

  /**
   * Returns the directory that holds this node's Raft log, its state machine data, and any snapshot
   * that it is receiving.
   */
  public Path group() {
    try (var groups = Files.list(data().resolve("groups"))) {
      return groups.findFirst().orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the member ID in the node's data directory, or empty if it has none. */
  public Optional<String> id() {
    try {
      return Optional.of(
          new ObjectMapper()
              .readTree(data().resolve("node.json").toFile())
              .get("node_id")
              .asText());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  public LogFile log() {
    return new LogFile(files.log());
  }

  /** Returns a client that sends requests to this node only. */
  public SingleNodeClient direct() {
    return direct;
  }

  /** Returns a builder for a client that has only this node as its endpoint. */
  public QuorateClientBuilder clientBuilder() {
    return security.clientBuilder().endpoints(address()).timeout(CLIENT_TIMEOUT);
  }

  /**
   * Returns a shared client from {@link #clientBuilder}, which is closed when the node stops.
   * Unlike {@link #direct}, it may discover and use other nodes.
   */
  public synchronized QuorateClient client() {
    if (client == null) client = clientBuilder().build();
    return client;
  }

  /**
   * Returns a separate client from {@link #clientBuilder}, which outlives restarts of the node and
   * is closed with the cluster.
   */
  public QuorateClient newClient() {
    separateClients.add(clientBuilder().build());
    return separateClients.getLast();
  }

  private synchronized void closeClient() {
    if (client != null) client.close();
    client = null;
  }

  /** Returns the node's own status. */
  public NodeStatus status() {
    return client().admin().localStatus(address());
  }

  /** Sends a GET request, and returns the status code and the body, separated by a space. */
  public String httpGet(String path) throws IOException, InterruptedException {
    try (var http = security.newHttpClient()) {
      return httpGet(http, path);
    }
  }

  private String httpGet(HttpClient http, String path) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(security.uri(this, path)).timeout(CLIENT_TIMEOUT).build();
    var response = http.send(request, HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  /** Returns the running node of an in-process cluster. */
  public ServerNode server() {
    return inProcess().server();
  }

  /** Returns the faults of a node in this JVM, which end when it stops. */
  public NodeFaults faults() {
    return inProcess().faults();
  }

  /** Sets a configuration key, from the node's next start. */
  @CanIgnoreReturnValue
  public ClusterNode set(String key, Object value) {
    settings.put(key, value.toString());
    return this;
  }

  /**
   * Adds an {@linkplain NodeConfig#withInterceptors interceptor} to a node of an in-process
   * cluster, from its next start.
   */
  @CanIgnoreReturnValue
  public ClusterNode intercept(Object interceptor) {
    interceptors.add(interceptor);
    return this;
  }

  /** Returns whether these settings describe a mirror or a file-based replica. */
  static boolean isMirror(Map<String, String> settings) {
    return settings.containsKey("mirror.upstreams") || settings.containsKey("mirror.repository");
  }

  boolean isFileReplica() {
    return settings.containsKey("mirror.repository");
  }

  /** Returns the configuration with which the node would start now. */
  public NodeConfig effectiveConfig() {
    return NodeConfig.load(files.config(), Map.of(), allSettings());
  }

  private Map<String, String> allSettings(String... overrides) {
    var all = new LinkedHashMap<String, String>();
    all.put("listen.base_port", Integer.toString(location.basePort()));
    all.putAll(settings);
    all.putAll(parse(overrides));
    if (all.containsKey("etcd.enabled")) {
      all.putIfAbsent("listen.etcd_port", Integer.toString(location.basePort() + 3));
    }
    return all;
  }

  static Map<String, String> parse(String... settings) {
    var parsed = new LinkedHashMap<String, String>();
    for (var setting : settings) {
      var parts = setting.split("=", 2);
      parsed.put(parts[0], parts[1]);
    }
    return parsed;
  }

  /**
   * Starts the node without waiting for it to be ready.
   *
   * @param overrides {@code key=value} settings for this run only, which override all others
   */
  public void start(String... overrides) {
    if (isRunning()) {
      throw new IllegalStateException(name + " is already running");
    }
    var all = allSettings(overrides);
    var network = launch.network();
    process =
        network == null ? startProcess(all) : new InProcessNode(files, all, network, interceptors);
    paused = false;
  }

  /**
   * Starts a node of an in-process cluster in its own process, for this run only. The {@link
   * Cluster#network} does not control the links to and from the node.
   */
  public void startAsProcess(String... overrides) {
    requireStopped();
    process = startProcess(allSettings(overrides));
  }

  /**
   * Starts a node of an in-process cluster that is expected to refuse to start, and returns the
   * reason. The node is stopped afterward.
   */
  public Exception startExpectingFailure(String... overrides) {
    requireStopped();
    var network = Objects.requireNonNull(launch.network(), "the cluster is not in process");
    process = null;
    return InProcessNode.awaitFailure(files, allSettings(overrides), network, interceptors);
  }

  /**
   * Starts a node of an in-process cluster with other code, such as another release in its own
   * class loader. The launcher must use this node's name, port and data directory. The cluster
   * checks the node like any other, but cannot intercept its messages or stop it without a clean
   * shutdown.
   */
  public void startWith(Callable<AutoCloseable> launcher) throws Exception {
    requireStopped();
    process = new ForeignNode(files.log(), launcher);
  }

  /** Blocks until the node is ready to serve clients, as its readiness probe reports. */
  public void awaitReady() {
    if (process instanceof InProcessNode node) {
      awaitReady(node::isReady);
      return;
    }
    // A TLS handshake for each probe would cost a starting node as much CPU time as its replay.
    try (var http = security.newHttpClient()) {
      awaitReady(() -> httpGet(http, "/readyz").startsWith("200"));
    }
  }

  private void awaitReady(Await.Probe<Boolean> isReady) {
    Await.withBackoff(
        name + " is ready",
        Cluster.TIMEOUT,
        () -> {
          failIfExited();
          return isReady.call();
        },
        () -> log().tail(10));
  }

  /**
   * Blocks until a node of an in-process cluster has opened its ports and its data. It need not be
   * ready, for example because it has no leader or no upstream.
   */
  public void awaitStarted() {
    Await.until(
        name + " has started", Cluster.TIMEOUT, inProcess()::isStarted, () -> log().tail(10));
    failIfExited();
  }

  /** Blocks until the node reports a state, and returns its status. */
  @CanIgnoreReturnValue
  public NodeStatus awaitState(NodeStatus.State state) {
    return Await.value(
        name + " is in the state " + state,
        Cluster.TIMEOUT,
        () -> {
          failIfExited();
          return Optional.of(status()).filter(status -> status.state() == state);
        },
        () -> log().tail(10));
  }

  /** Fails if the node has exited because of an error, the reason for which is in its log. */
  void failIfExited() {
    if (List.of("exited with 1", "exited with 2").contains(processState())) {
      throw new AssertionError(name + " " + processState() + ":\n" + log().tail(20));
    }
  }

  private RunningNode startProcess(Map<String, String> settings) {
    var command = new ArrayList<>(location.prefix());
    command.addAll(program.command(launch.heap(), launch.jvm()));
    command.addAll(List.of("--config", files.config().toString()));
    settings.forEach((key, value) -> command.addAll(List.of("--set", key + "=" + value)));
    return new RunningNode.Separate(
        NodeProcess.start(command, program.jvmOptions(), launch.environment(), files.log()));
  }

  /** Kills the process with SIGKILL, or has the same effect on a node in this JVM. */
  public void kill() {
    closeClient();
    running().kill();
    paused = false;
  }

  /** Shuts the node down as SIGTERM does, and blocks until it has stopped. */
  public void terminate() {
    closeClient();
    running().terminate();
    paused = false;
  }

  /** Pauses the process with SIGSTOP, which leaves it alive but unresponsive. */
  public void pause() {
    ownProcess().pause();
    paused = true;
  }

  /** Resumes the paused process with SIGCONT. */
  public void resume() {
    ownProcess().resume();
    paused = false;
  }

  /** Sets the server program to run the next time this node is started. */
  public void setProgram(ServerProgram other) {
    program = other;
  }

  /**
   * Assigns new ports to this node, which it uses from its next startup. The node must be stopped.
   */
  public void move() {
    requireStopped();
    location =
        new NodePlacement.Location(location.host(), PortAllocator.block(), location.prefix());
    reconnect();
  }

  void reconnect() {
    closeClient();
    direct.close();
    direct = new SingleNodeClient(address(), security.channelCredentials());
  }

  /** Swaps the data directories of this node and {@code other}. Both nodes must be stopped. */
  public void swapData(ClusterNode other) {
    requireStopped();
    other.requireStopped();
    var temporary = files.path().resolve("swapped");
    try {
      Files.move(data(), temporary);
      Files.move(other.data(), data());
      Files.move(temporary, other.data());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes all of the node's data, as if it had never been started. The node must be stopped. */
  public void wipe() {
    empty(files.data());
    process = null;
  }

  /**
   * Deletes the state machine's data but keeps the node's identity, votes and log. The node must be
   * stopped.
   */
  public void wipeState() {
    empty(group().resolve("state"));
  }

  private void requireStopped() {
    if (isRunning()) {
      throw new IllegalStateException(name + " is still running; stop it first");
    }
  }

  private void empty(Path directory) {
    requireStopped();
    try {
      Directories.empty(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public boolean isRunning() {
    var current = process;
    return current != null && current.exitCode().isEmpty();
  }

  boolean isConfiguredAsLearner() {
    return "learner".equals(settings.get("node.role"));
  }

  public boolean isPaused() {
    return paused;
  }

  /** Returns whether the process is running and not paused, and should therefore respond. */
  public boolean isUp() {
    return isRunning() && !paused;
  }

  /** Blocks until the process exits on its own, and returns its exit code. */
  public int awaitExit(Duration timeout) {
    return ownProcess().awaitExit(timeout);
  }

  /** Blocks until the node's log contains {@code text}. */
  public void awaitLogged(String text, Duration timeout) {
    Await.until(
        name + " logs \"" + text + "\"", timeout, () -> log().contains(text), () -> log().tail(10));
  }

  public long pid() {
    return ownProcess().pid();
  }

  /** Makes the JVM append a thread dump to the node's log, and waits up to five seconds for it. */
  void dumpThreads() {
    var before = log().count(END_OF_DUMP);
    ownProcess().requestThreadDump();
    try {
      Await.until(
          name + " dumps its threads",
          Duration.ofSeconds(5),
          () -> log().count(END_OF_DUMP) > before,
          () -> "no dump");
    } catch (AssertionError e) {
      TestLog.line("%s did not dump its threads", name);
    }
  }

  NodeProbe probe() {
    return isUp()
        ? NodeProbe.of(name, data(), address(), security.channelCredentials())
        : new NodeProbe(name, data(), Optional::empty);
  }

  String processState() {
    var current = process;
    if (current == null) return "never started";
    if (paused) return "paused";
    var exitCode = current.exitCode();
    return exitCode.isPresent() ? "exited with " + exitCode.getAsInt() : "running";
  }

  void shutDown() {
    separateClients.forEach(QuorateClient::close);
    closeClient();
    direct.close();
    var current = process;
    if (current instanceof InProcessNode node) {
      node.discard();
    } else if (current != null) {
      current.kill();
    }
  }

  private NodeProcess ownProcess() {
    if (running() instanceof RunningNode.Separate(var own)) return own;
    throw new IllegalStateException(name + " has no process of its own in an in-process cluster");
  }

  private InProcessNode inProcess() {
    if (running() instanceof InProcessNode node) return node;
    throw new IllegalStateException(name + " runs in its own process");
  }

  private RunningNode running() {
    var current = process;
    if (current == null) {
      throw new IllegalStateException(name + " was never started");
    }
    return current;
  }

  @Override
  public String toString() {
    return name;
  }
}
