package io.quorate.chaos.cluster;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.HotSpotDiagnosticMXBean.ThreadDumpFormat;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.quorate.chaos.Await;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.invariant.RaftInvariants;
import io.quorate.chaos.invariant.RareState;
import io.quorate.chaos.network.Network;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real servers, which run in their own processes or {@linkplain
 * ClusterBuilder#inProcess in this JVM}. Tests normally use it through {@link ClusterBuilder#run},
 * which starts the cluster, checks it after the test, and keeps its directory on failure.
 */
public final class Cluster implements AutoCloseable {
  /**
   * The default time to wait for an expected event, such as an election. It is generous because the
   * test machine may be slow.
   */
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final List<ClusterNode> nodes = new CopyOnWriteArrayList<>();
  private final List<ClusterNode> mirrors = new CopyOnWriteArrayList<>();
  private final NodeFactory factory;
  private final boolean primaryReplica;
  private final List<Pattern> allowedErrors;
  private final ClusterSecurity security;
  private final @Nullable Network network;
  private @Nullable QuorateClient client;
  private final List<Runnable> cleanups = new ArrayList<>();
  private final RaftInvariants invariants = new RaftInvariants();
  private volatile boolean stopped;
  private volatile boolean safetyOnly;

  /** Creates the files of a node that is added later. */
  interface NodeFactory {
    ClusterNode create(int number, String name, Map<String, String> settings);
  }

  /**
   * Creates a cluster without starting its nodes.
   *
   * @param primaryReplica whether the cluster uses primary-replica mode, with the first node as the
   *     primary
   */
  Cluster(
      Path directory,
      List<ClusterNode> nodes,
      List<ClusterNode> mirrors,
      boolean primaryReplica,
      List<Pattern> allowedErrors,
      ClusterSecurity security,
      @Nullable Network network,
      NodeFactory factory) {
    this.factory = factory;
    this.network = network;
    this.security = security;
    this.primaryReplica = primaryReplica;
    this.directory = directory;
    this.nodes.addAll(nodes);
    this.mirrors.addAll(mirrors);
    this.allowedErrors = new CopyOnWriteArrayList<>(allowedErrors);
  }

  public static ClusterBuilder named(String name) {
    return new ClusterBuilder(name);
  }

  public Path directory() {
    return directory;
  }

  boolean isInProcess() {
    return network != null;
  }

  /**
   * Saves thread dumps, which show where a hung node is blocked. A process appends its dump to its
   * log, and an in-process cluster writes {@code threads.txt} in its directory.
   */
  public void dumpThreads() {
    if (!isInProcess()) {
      nodesAndMirrors().stream().filter(ClusterNode::isUp).forEach(ClusterNode::dumpThreads);
      return;
    }
    try {
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
          .dumpThreads(
              directory.resolve("threads.txt").toAbsolutePath().toString(),
              ThreadDumpFormat.TEXT_PLAIN);
    } catch (IOException e) {
      TestLog.line("cannot save a thread dump: %s", e);
    }
  }

  /** Returns the links between the nodes of an in-process cluster. */
  public Network network() {
    return Objects.requireNonNull(network, "only an in-process cluster has a network");
  }

  public List<ClusterNode> nodes() {
    return List.copyOf(nodes);
  }

  /** Returns the mirrors, which {@link #nodes} and {@link #status()} do not include. */
  public List<ClusterNode> mirrors() {
    return List.copyOf(mirrors);
  }

  /**
   * Adds a node without starting it. It joins the initial members, unless its settings include
   * {@code members}, {@code replication.role} or, for a mirror, {@code mirror.upstreams} or {@code
   * mirror.repository}.
   *
   * @param settings {@code key=value} settings, which override those of the {@link ClusterBuilder}
   */
  public ClusterNode addNode(String name, String... settings) {
    var own = ClusterNode.parse(settings);
    var node = factory.create(nodes.size() + mirrors.size() + 1, name, own);
    (ClusterNode.isMirror(own) ? mirrors : nodes).add(node);
    return node;
  }

  /** Sets a configuration key on all current members, from their next start. */
  public void set(String key, String value) {
    nodes.forEach(node -> node.set(key, value));
  }

  /** Starts the named nodes together, and blocks until all of them are ready to serve clients. */
  public void start(String... names) {
    Stream.of(names).map(this::node).forEach(ClusterNode::start);
    Stream.of(names).map(this::node).forEach(ClusterNode::awaitReady);
  }

  /** Checks Raft's invariants, and then shuts the named nodes down in the given order. */
  public void stop(String... names) {
    checkRaftInvariants();
    Stream.of(names).map(this::node).forEach(ClusterNode::terminate);
  }

  List<ClusterNode> nodesAndMirrors() {
    return Stream.concat(nodes.stream(), mirrors.stream()).toList();
  }

  /** Blocks until every running mirror follows an upstream and is ready to serve reads. */
  public void awaitMirrorsServing() {
    var running = mirrors.stream().filter(ClusterNode::isUp).toList();
    Await.withBackoff(
        "all mirrors are serving",
        TIMEOUT,
        () -> {
          failIfExited();
          var status = poll(running);
          return status.size() == running.size()
              && status.values().stream().allMatch(it -> it.state() == NodeStatus.State.RUNNING);
        },
        this::describe);
  }

  /** Returns a node by its 1-based number; node 1 is named {@code n1}. */
  public ClusterNode node(int number) {
    return nodes.get(number - 1);
  }

  /** Returns a member or a mirror by its name. */
  public ClusterNode node(String name) {
    return nodesAndMirrors().stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no node " + name + " in " + nodes));
  }

  /**
   * Returns a shared client with the default timeout, whose endpoints are the nodes at the time of
   * the first call. The caller must not close it.
   */
  public synchronized QuorateClient client() {
    if (client == null) client = clientBuilder().clientName("chaos").build();
    return client;
  }

  /**
   * Replaces the shared {@link #client} with a new client, which has no cached information about
   * the cluster. Call this method after bootstrapping the cluster again or changing the addresses
   * of its nodes.
   */
  public synchronized Cluster recreateClient() {
    if (client != null) client.close();
    client = null;
    return this;
  }

  /** Returns the cluster's certificates, and the means to open raw gRPC and HTTP connections. */
  public ClusterSecurity security() {
    return security;
  }

  /**
   * Replaces the shared client and the nodes' direct clients with ones that use TLS or plaintext.
   * Call this method during a migration to TLS, and after replacing the CA.
   */
  public void reconnect(boolean tls) {
    security.setTls(tls);
    nodesAndMirrors().forEach(ClusterNode::reconnect);
    recreateClient();
  }

  /** Returns a builder for a separate client, with all nodes as endpoints. */
  public QuorateClientBuilder clientBuilder() {
    return security.clientBuilder().endpoints(nodes.stream().map(ClusterNode::address).toList());
  }

  /**
   * Opens a TLS channel to a node, which is closed with the cluster.
   *
   * @param certificate the caller's certificate, or null to present none
   */
  public ManagedChannel connect(ClusterNode node, @Nullable CertifiedKey certificate) {
    return connect(node.address(), certificate);
  }

  /** Like {@link #connect(ClusterNode, CertifiedKey)}, but for any port. */
  public ManagedChannel connect(String address, @Nullable CertifiedKey certificate) {
    var trusted = TrustAnchors.load(security.certificates().ca());
    var tls = TlsChannelCredentials.newBuilder().trustManager(trusted.trustManager());
    if (certificate != null) tls.keyManager(certificate.keyManager());
    var channel = Grpc.newChannelBuilder(address, tls.build()).build();
    onClose(channel::shutdownNow);
    return channel;
  }

  /**
   * Asks each node for its own status, and returns the responses. Nodes that do not respond are
   * omitted.
   */
  public Map<ClusterNode, NodeStatus> status() {
    return poll(nodes);
  }

  /** Returns the local status of {@code node}, blocking until the node responds. */
  public NodeStatus status(ClusterNode node) {
    return Await.value(
        node + " responds",
        TIMEOUT,
        () -> Optional.ofNullable(poll(List.of(node)).get(node)),
        this::describe);
  }

  private Map<ClusterNode, NodeStatus> poll(List<ClusterNode> targets) {
    return new StatusPoller(this::client, targets).poll();
  }

  /** Returns a one-line summary of the status of all nodes. */
  public String describe() {
    return new StatusPoller(this::client, nodesAndMirrors()).describe();
  }

  /** Returns the leader, blocking until a leader has been elected and is ready to accept writes. */
  public ClusterNode leader() {
    return Await.value("there is a leader", TIMEOUT, this::readyLeader, this::describe);
  }

  /** Returns all nodes except the leader, including nodes that are down. */
  public List<ClusterNode> followers() {
    var leader = leader();
    return nodes.stream().filter(node -> node != leader).toList();
  }

  /**
   * Returns the nodes that are up, excluding witnesses (members that vote but store no keys or
   * documents).
   */
  public List<ClusterNode> dataNodes() {
    return dataNodes(status());
  }

  private List<ClusterNode> dataNodes(Map<ClusterNode, NodeStatus> status) {
    return nodes.stream()
        .filter(ClusterNode::isUp)
        .filter(
            node -> !status.containsKey(node) || status.get(node).role() != NodeStatus.Role.WITNESS)
        .toList();
  }

  /**
   * Waits until a node other than {@code oldLeader} is the leader and is ready to accept writes.
   */
  public void awaitOtherLeader(ClusterNode oldLeader) {
    Await.until(
        "a node other than " + oldLeader + " is the leader",
        TIMEOUT,
        () -> readyLeader().filter(leader -> leader != oldLeader).isPresent(),
        this::describe);
  }

  /**
   * Returns the leader of the highest Raft term that any node reports. Returns empty if that leader
   * does not respond or is not yet ready to accept writes.
   */
  public Optional<ClusterNode> readyLeader() {
    var status = status();
    var term = status.values().stream().mapToLong(node -> node.raft().term()).max().orElse(0);
    return status.entrySet().stream()
        .filter(entry ->
            entry.getValue().role() == NodeStatus.Role.LEADER
                && entry.getValue().raft().leaderReady())
        .filter(entry -> entry.getValue().raft().term() == term)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Blocks until the cluster acknowledges a write. */
  public void awaitWritable(Duration timeout) {
    Await.until(
        "a write is acknowledged",
        timeout,
        () -> {
          failIfExited();
          client().kv().withTimeout(Duration.ofSeconds(2)).put("chaos/ready", "yes");
          return true;
        },
        this::describe);
  }

  /**
   * Blocks until every running node serves as a voter, as a learner if it is configured as one or,
   * in primary-replica mode, as the primary or a replica.
   */
  public void awaitAllServing() {
    awaitAllServing(TIMEOUT);
  }

  public void awaitAllServing(Duration timeout) {
    var lagging = new ArrayList<ClusterNode>();
    Await.withBackoff(
        "all nodes are serving",
        timeout,
        () -> {
          failIfExited();
          // Polling the other nodes would take CPU time from a node that is starting.
          var latest = poll(lagging);
          lagging.removeIf(node -> !isLagging(node, latest));
          if (!lagging.isEmpty()) return false;
          var status = status();
          nodes.stream().filter(node -> isLagging(node, status)).limit(1).forEach(lagging::add);
          var allVoters =
              status.entrySet().stream()
                  .allMatch(it -> it.getValue().voter() || it.getKey().isConfiguredAsLearner());
          return lagging.isEmpty() && (allVoters || isInSyncSetComplete());
        },
        this::describe);
  }

  private boolean isInSyncSetComplete() {
    var replication = client().admin().status().writeQuorum();
    return replication
        .filter(now -> primaryReplica || !now.autoFailover())
        .filter(now -> now.members() == now.desiredMembers())
        .isPresent();
  }

  /** Returns whether a node is up, but did not report that it is serving. */
  private static boolean isLagging(ClusterNode node, Map<ClusterNode, NodeStatus> responses) {
    var status = responses.get(node);
    return node.isUp() && (status == null || status.state() != NodeStatus.State.RUNNING);
  }

  // Fails immediately instead of waiting for the timeout.
  private void failIfExited() {
    nodesAndMirrors().forEach(ClusterNode::failIfExited);
  }

  /**
   * Blocks until all running nodes have applied the same entries, and compares their state digests.
   * File-based replicas are excluded, because they do not follow the log.
   *
   * @throws AssertionError if the digests differ, or if the nodes do not catch up within a minute
   */
  public void awaitEqualDigests() {
    Await.until(
        "all nodes have applied the same entries and have equal digests",
        TIMEOUT,
        () -> {
          var members = status();
          var data = new HashMap<>(members);
          data.values().removeIf(status -> status.role() == NodeStatus.Role.WITNESS);
          var following = mirrors.stream().filter(it -> it.isUp() && !it.isFileReplica()).toList();
          data.putAll(poll(following));
          var expected = Stream.concat(dataNodes(members).stream(), following.stream());
          return new StateDigestCheck<>(data, expected.toList()).areEqual();
        },
        this::describe);
  }

  /** Checks {@link RaftInvariants}. The nodes may be in any state, and under load. */
  public void checkRaftInvariants() {
    var all = nodesAndMirrors();
    invariants.check(
        all.stream().map(ClusterNode::probe).toList(),
        all.stream().flatMap(node -> node.log().lines().stream()).toList());
  }

  /** Returns how often the checks of the invariants have seen each state. */
  public Map<RareState, Integer> rareStates() {
    return invariants.rareStates();
  }

  /** Allows further errors; see {@link ClusterBuilder#allowErrors}. */
  public void allowErrors(String... regex) {
    Stream.of(regex).map(Pattern::compile).forEach(allowedErrors::add);
  }

  /**
   * Limits {@link #check} to Raft's invariants and the logged errors, for a test that ends with
   * nodes that cannot serve, or that have formed separate clusters.
   */
  public void checkSafetyOnly() {
    safetyOnly = true;
  }

  /**
   * Checks the conditions that must hold after every test: Raft's invariants hold, all nodes have
   * identical data (compared by hash), no node logged an unexpected error, and no node leaked
   * threads or read snapshots.
   */
  public void check() {
    var up = nodesAndMirrors().stream().filter(ClusterNode::isUp).toList();
    if (!safetyOnly && !up.isEmpty()) {
      awaitAllServing();
      awaitMirrorsServing();
      awaitEqualDigests();
      ResourceLeakCheck.awaitNone(security, up, !isInProcess());
    }
    checkRaftInvariants();
    for (var node : nodesAndMirrors()) {
      node.log().requireNoErrors(node.name(), allowedErrors);
    }
  }

  /**
   * Registers a cleanup action that runs when the cluster is closed, after the server processes
   * have exited and before their directories are deleted.
   */
  public void onClose(Runnable cleanup) {
    cleanups.add(cleanup);
  }

  /**
   * Checks Raft's invariants, so that they also cover tests that omit {@link #check}, and then
   * kills all server processes.
   */
  @Override
  public void close() {
    try {
      if (!stopped) checkRaftInvariants();
    } finally {
      killAll();
    }
  }

  /** Kills all server processes, whatever their state. */
  void killAll() {
    stopped = true;
    recreateClient();
    if (network == null) {
      nodesAndMirrors().forEach(ClusterNode::shutDown);
    } else {
      network.heal();
      network.names().restore();
      nodesAndMirrors().parallelStream().forEach(ClusterNode::shutDown);
    }
    cleanups.forEach(Runnable::run);
    cleanups.clear();
  }
}
