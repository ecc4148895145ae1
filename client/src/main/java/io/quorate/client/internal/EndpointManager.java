package io.quorate.client.internal;

import io.quorate.client.Topology;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.retry.Backoff;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * The client keeps one connection to every member in the topology. It connects to the seed
 * addresses until it has a topology, and whenever no member is reachable. Nodes are identified by
 * the ID that they report, because a seed address may be reachable from the client when the
 * member's advertised address is not.
 *
 * It also stays connected to the mirrors that MirrorTracker selects. A mirror only repeats what it
 * last heard about the members, so its topology is used only if it adds to the client's knowledge.
 *
 * A broken connection is reopened almost immediately if it had been healthy, and then with a
 * backoff of up to one second. An unresponsive node is ejected: its connection is closed so that
 * pending requests move to other nodes. The client reconnects after 1 to 5 s, or sooner if no
 * other node is healthy. A paused process cannot complete the HTTP/2 handshake, so a successful
 * connection shows that the node is alive.
 *
 * A slow node looks like a dead one at first, so neither timeout may discard its progress forever.
 * An attempt that exceeds the connect timeout counts as failed and is followed by another, but it
 * stays open, and the first attempt to complete is used. The ping timeout doubles with every
 * ejection until the node responds, like TCP's retransmission timeout (RFC 6298, section 5.5).
 * Neither timeout counts the time by which the client's own event loop is behind, because an
 * overloaded client would otherwise add to its load by opening further connections.
 */
/**
 * Tracks the cluster's nodes, the connections to them, and the current leader. Confined to the
 * event loop, except for {@link #topology}.
 */
final class EndpointManager {
  private static final Logger log = LoggerFactory.getLogger(EndpointManager.class);
  private static final Topology NONE =
      new Results.Topology(0, Optional.empty(), List.of(), List.of());

  private static final long INITIAL_CONNECT_TIMEOUT_MS = 1_000;

  /** The first TLS handshake of a process is slow on both sides, because it loads many classes. */
  private static final long INITIAL_TLS_CONNECT_TIMEOUT_MS = 3_000;

  private static final long MAX_CONNECT_TIMEOUT_MS = 20_000;

  /** How long a connection attempt stays open after it has exceeded its connect timeout. */
  private static final long SLOW_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final int MAX_PING_DOUBLINGS = 4;

  /**
   * How long the client keeps its connections to nodes that still report the previous epoch (the
   * tenure of a primary) after it learns of a new one. All members switch at nearly the same time,
   * so a short wait avoids needless reconnects.
   */
  private static final long EPOCH_GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How long the client allows an unreachable node to restart before it reports a "wrong cluster"
   * error from another node.
   */
  private static final long RESTART_GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * How many consecutive connections to an endpoint must fail TLS or authentication before calls
   * fail. The retries cover a node that has not applied a new token yet.
   */
  private static final int MAX_REFUSALS = 3;

  private final ClientEventLoop loop;
  private final ChannelFactory channels;
  private final Connection.Events events;
  private final Set<String> seeds;
  private final boolean discover;
  private final Map<String, Endpoint> nodes = new LinkedHashMap<>();
  private final Backoff reconnectBackoff = new Backoff(40, 1_000);
  private final Backoff ejectionBackoff = new Backoff(2_000, 5_000);
  private final Backoff redundantAddressBackoff = new Backoff(1_000, 60_000);
  private volatile Topology topology = NONE;
  private final TopologyMerger rotation = new TopologyMerger();
  private final MirrorTracker mirrors;
  private String leaderId = "";
  private long latestEpoch;
  private boolean started;
  private boolean warned;

  /** The {@link System#nanoTime} at which a previously healthy node last went down. */
  private long lastNodeDownNanos = System.nanoTime();

  private boolean dropScheduled;
  private boolean closed;

  /**
   * Creates an endpoint manager. If {@code discover} is false, the client connects only to the
   * configured seed addresses, and not to the other members or the mirrors in its region.
   */
  EndpointManager(
      Collection<String> seeds,
      boolean discover,
      String region,
      ClientEventLoop loop,
      ChannelFactory channels,
      Connection.Events events) {
    this.seeds = new LinkedHashSet<>(seeds);
    this.discover = discover;
    mirrors = new MirrorTracker(nodes, this.seeds, discover ? region : "");
    this.loop = loop;
    this.channels = channels;
    this.events = events;
  }

  Topology topology() {
    return topology;
  }

  /**
   * Connects to the seed addresses from the client's configuration. Only the first call has an
   * effect.
   */
  void start() {
    if (!started) {
      started = true;
      for (var seed : seeds) {
        var node = nodes.computeIfAbsent(seed, Endpoint::new);
        node.member = !discover;
        connect(node);
      }
    }
  }

  /** Returns the connected members, or all connected nodes if no member is connected. */
  List<Endpoint> candidates() {
    var members =
        nodes.values().stream()
            .filter(node -> (node.member || node.substitute) && node.isUp())
            .toList();
    return members.isEmpty() ? nodes.values().stream().filter(Endpoint::isUp).toList() : members;
  }

  /** Returns the {@link #candidates} and the connected mirrors. */
  List<Endpoint> readCandidates() {
    var members = candidates();
    return nodes.values().stream()
        .filter(node -> (node.mirror && node.isUp()) || members.contains(node))
        .toList();
  }

  /** Returns whether any endpoint, connected or not, satisfies the condition. */
  boolean any(Predicate<Endpoint> condition) {
    for (var node : nodes.values()) {
      if (condition.test(node)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the node is a mirror in a list of seed addresses that has no member. */
  boolean isPreferredMirror(Endpoint node) {
    return node.mirror && mirrors.isPreferredSeed(node);
  }

  @Nullable Endpoint at(String address) {
    return nodes.get(address);
  }

  /** Returns the connected node with the given ID or address, or null if there is none. */
  @Nullable Endpoint connected(String idOrAddress) {
    var node = nodes.get(idOrAddress);
    return node != null && node.isUp()
        ? node
        : nodes.values().stream()
            .filter(candidate -> candidate.isUp() && candidate.id.equals(idOrAddress))
            .findFirst()
            .orElse(null);
  }

  /**
   * Returns the leader, even if it is not connected, or null if it is unknown. If the leader's
   * advertised address is unreachable, prefers another address that reaches the same node.
   */
  @Nullable Endpoint leader() {
    var address = topology.leader().orElse(null);
    if (address == null) {
      return null;
    }
    var leader = nodes.get(address);
    if (leader != null && leader.mirror) {
      // The topology is outdated, and a mirror has taken over the address of a former leader.
      return null;
    }
    if ((leader != null && leader.isUp()) || leaderId.isEmpty()) {
      return leader;
    }
    var other = connected(leaderId);
    return other == null ? leader : other;
  }

  private void connect(Endpoint node) {
    if (closed || node.connection != null || node.resolving || nodes.get(node.address()) != node) {
      return;
    }
    node.resolving = true;
    try {
      loop.dnsExecutor().execute(() -> resolve(node));
    } catch (Throwable e) {
      node.resolving = false;
      onDisconnected(node, e.toString());
    }
  }

  private void resolve(Endpoint node) {
    String error = "";
    try {
      var unused = channels.resolve(node.address());
      channels.security.refresh();
    } catch (UnknownHostException unknown) {
      error = ChannelFactory.UNRESOLVED_MESSAGE;
    } catch (RuntimeException | java.lang.Error failed) {
      error = failed.toString();
    }
    var result = error;
    loop.run(() -> resolved(node, result));
  }

  private void resolved(Endpoint node, String error) {
    node.resolving = false;
    if (closed || node.connection != null || nodes.get(node.address()) != node) {
      return;
    }
    if (!error.isEmpty()) {
      onDisconnected(node, error);
      return;
    }
    // Each connection attempt starts from scratch, so later attempts get a longer timeout in case
    // the network is slow or this machine is busy.
    var connectTimeoutMs = connectTimeoutMs(node);
    Connection connection;
    try {
      connection = new Connection(node, loop, channels, connectTimeoutMs, events);
    } catch (IllegalArgumentException e) {
      node.downReason = String.valueOf(e.getMessage());
      return;
    }
    node.connection = connection;
    node.connectStartNanos = System.nanoTime();
    connection.open();
    loop.scheduleTimeout(
        () -> onConnectTimeout(connection, connectTimeoutMs),
        TimeUnit.MILLISECONDS.toNanos(connectTimeoutMs));
  }

  /** Reports the node as down if the attempt is still pending, but lets the attempt continue. */
  private void onConnectTimeout(Connection attempt, long timeoutMs) {
    var node = attempt.node();
    if (attempt.isUp() || node.connection != attempt) {
      return;
    }
    var reason = "connection timed out after " + timeoutMs + " ms";
    node.slowAttempts.add(attempt);
    events.onDown(attempt, reason, List.of());
    var unused =
        loop.schedule(
            () -> {
              if (!attempt.isUp()) {
                attempt.close(reason);
              }
            },
            SLOW_ATTEMPT_NANOS);
  }

  private long connectTimeoutMs(Endpoint node) {
    var initial =
        channels.security.usesTls() ? INITIAL_TLS_CONNECT_TIMEOUT_MS : INITIAL_CONNECT_TIMEOUT_MS;
    return Math.min(MAX_CONNECT_TIMEOUT_MS, initial * (1L << (2 * node.timeouts)));
  }

  /** Handles a connection that has just been established. */
  void onConnected(Connection connection) {
    log.debug("{} is up", connection.node());
    closeOlderEpochs(connection.epoch());
    connection.node().suspect = false;
    connection.node().timeouts = 0;
    connection.node().refusals = 0;
    connection.node().loggedRefusal = "";
    connection.node().connectStartNanos = 0;
    findSubstitutes();
    if (topology.nodes().isEmpty() || connection.node().member) {
      dropUnusedEndpoints();
    }
  }

  private void closeOlderEpochs(long epoch) {
    for (var node : List.copyOf(nodes.values())) {
      var connection = node.connection;
      if (connection != null && connection.isUp() && connection.epoch() < epoch) {
        connection.close(Connection.OUTDATED_EPOCH);
      }
    }
  }

  /** Handles a failed or closed connection, and schedules a reconnect. */
  void onDisconnected(Endpoint node, String reason) {
    log.debug("{} is down: {}", node, reason);
    node.downReason = reason;
    node.connection = null;
    // The transport gives up on an address after half of the connect timeout, so a connection
    // attempt that fails after that long counts as a timeout.
    if (node.connectStartNanos != 0
        && System.nanoTime() - node.connectStartNanos
            >= TimeUnit.MILLISECONDS.toNanos(connectTimeoutMs(node) / 2)) {
      node.timeouts = Math.min(node.timeouts + 1, 4);
    }
    node.connectStartNanos = 0;
    if (node.failures == 0) {
      lastNodeDownNanos = System.nanoTime();
    }
    if (node.isWrongCluster() && !warned) {
      warned = true;
      log.warn("ignoring node {}: {}", node, reason);
    }
    if (nodes.get(node.address()) != node || closed) {
      return;
    }
    var anyHealthy = nodes.values().stream().anyMatch(Endpoint::isHealthy);
    if (anyHealthy && node.refusals >= MAX_REFUSALS && !reason.equals(node.loggedRefusal)) {
      // Calls succeed through the other nodes, so no exception reports this problem.
      node.loggedRefusal = reason;
      log.warn("cannot use node {}: {}", node, reason);
    }
    var reachedElsewhere = !node.id.isEmpty() && connected(node.id) != null;
    var delay =
        (reachedElsewhere
                ? redundantAddressBackoff
                : node.suspect && anyHealthy ? ejectionBackoff : reconnectBackoff)
            .delay(node.failures);
    if (node.rejection != null && node.rejection.getCode() == ErrorCode.OVERLOADED) {
      delay += TimeUnit.MILLISECONDS.toNanos(node.rejection.getRetryAfterMs());
    }
    node.suspect = false;
    node.failures++;
    var unused = loop.schedule(() -> connect(node), delay);
    if (nodes.values().stream().noneMatch(candidate -> candidate.member && candidate.isUp())) {
      seeds.forEach(seed -> connectNow(nodes.computeIfAbsent(seed, Endpoint::new), node));
    }
  }

  private void connectNow(Endpoint node, Endpoint except) {
    if (node != except && node.failures == 0) {
      connect(node);
    }
  }

  /** Marks a node as healthy after it has responded to a request. */
  void onResponse(Endpoint node) {
    node.failures = 0;
    node.unansweredPings = 0;
    node.suspect = false;
  }

  /**
   * Marks a node as possibly failed because a response is overdue. The client pings the node and
   * routes requests elsewhere in the meantime. If the ping gets no response, the client closes the
   * connection.
   */
  void suspect(Endpoint node) {
    var connection = node.connection;
    if (node.suspect || connection == null) {
      return;
    }
    node.suspect = true;
    log.debug("{} is unresponsive; sending a ping", node);
    var pingNanos = System.nanoTime();
    connection.ping();
    loop.scheduleTimeout(
        () -> {
          if (node.connection != connection) {
            return;
          }
          if (connection.lastReceivedNanos() - pingNanos < 0) {
            node.unansweredPings = Math.min(node.unansweredPings + 1, MAX_PING_DOUBLINGS);
            connection.eject("disconnected because the node did not respond to a ping");
          } else {
            node.suspect = false;
          }
        },
        node.roundTrip.timeoutNanos() << node.unansweredPings);
  }

  /**
   * Applies a topology that a node has pushed, unless it is older than the current one.
   *
   * @return whether the topology names a new leader, or the same leader in a different term
   */
  boolean update(Connection from, io.quorate.proto.v1.Topology pushed) {
    var sender = from.node();
    sender.id = pushed.getSelf();
    sender.mirror = MirrorTracker.isFromMirror(pushed);
    sender.member = !sender.mirror && (sender.member || !discover);
    if (from.epoch() > latestEpoch) {
      latestEpoch = from.epoch();
      var unused = loop.schedule(() -> closeOlderEpochs(latestEpoch), EPOCH_GRACE_NANOS);
    }
    var current = topology;
    var accepted = sender.mirror ? addsKnowledge(pushed) : !isOutdated(sender, pushed);
    mirrors.update(sender, pushed).forEach(this::connect);
    topology =
        new Results.Topology(current.term(), current.leader(), current.nodes(), mirrors.known());
    if (!accepted) {
      dropUnusedEndpoints();
      return false;
    }
    setTopology(
        pushed.getTerm(),
        ProtoDecoder.nonEmpty(pushed.getLeader()),
        rotation.merge(pushed).getNodesList().stream().map(ProtoDecoder::node).toList());
    log.debug("topology from {}: {}", sender, topology);
    if (pushed.getNodesCount() > 0) {
      applyMembers(topology.nodes());
    }
    return topology.leader().isPresent()
        && (topology.term() != current.term() || !topology.leader().equals(current.leader()));
  }

  /** Returns whether the topology from a member must be ignored in favor of the known leader. */
  private boolean isOutdated(Endpoint sender, io.quorate.proto.v1.Topology pushed) {
    var leader = leader();
    if (leader == null || !leader.isUp()) {
      return false;
    }
    // A follower that has lost contact with the leader reports that the current term has no
    // leader, although the leader may be healthy. Forget the known leader only if the leader
    // itself sends such a report.
    var order = Long.compareUnsigned(pushed.getTerm(), topology.term());
    return order < 0 || (order == 0 && pushed.getLeader().isEmpty() && sender != leader);
  }

  /** Returns whether the topology from a mirror is newer than what the client knows. */
  private boolean addsKnowledge(io.quorate.proto.v1.Topology pushed) {
    var order = Long.compareUnsigned(pushed.getTerm(), topology.term());
    var needsLeader = topology.leader().isEmpty() && !any(node -> node.member && node.isUp());
    return pushed.getNodesCount() > 0 && (order > 0 || (order == 0 && needsLeader));
  }

  /**
   * Updates the known leader from the address that a node included in an error response. A mirror's
   * hint has no term and may be old, so it never replaces a known leader.
   */
  void applyLeaderHint(Endpoint sender, String address) {
    if ((!sender.mirror || topology.leader().isEmpty())
        && topology.nodes().stream().anyMatch(node -> node.address().equals(address))) {
      setTopology(topology.term(), Optional.of(address), topology.nodes());
    }
  }

  private void setTopology(long term, Optional<String> leader, List<Topology.Node> members) {
    topology = new Results.Topology(term, leader, members, topology.mirrors());
    leaderId =
        members.stream()
            .filter(node -> leader.filter(node.address()::equals).isPresent())
            .map(Topology.Node::id)
            .findFirst()
            .orElse("");
  }

  private void applyMembers(List<Topology.Node> members) {
    if (discover) {
      nodes.values().forEach(node -> node.member = false);
      members.forEach(member -> nodes.computeIfAbsent(member.address(), Endpoint::new));
    }
    for (var described : members) {
      var node = nodes.get(described.address());
      if (node == null || (node.mirror && node.isUp())) {
        continue;
      }
      node.member = true;
      node.mirror = false;
      node.updateFrom(described);
      if (node.failures == 0) {
        connect(node);
      }
    }
    findSubstitutes();
    dropUnusedEndpoints();
  }

  private void findSubstitutes() {
    for (var node : nodes.values()) {
      node.substitute = false;
      for (var member : topology.nodes()) {
        var advertised = nodes.get(member.address());
        if (!node.id.isEmpty()
            && node.id.equals(member.id())
            && node != advertised
            && (advertised == null || !advertised.isUp())) {
          node.updateFrom(member);
          node.substitute = true;
        }
      }
    }
  }

  /**
   * Removes the endpoints of former members and mirrors, and seed addresses of nodes that are
   * already reachable at their advertised address. Does nothing until the client is connected to at
   * least one member.
   */
  private void dropUnusedEndpoints() {
    if (nodes.values().stream().noneMatch(node -> node.member && node.isUp())) {
      return;
    }
    for (var node : List.copyOf(nodes.values())) {
      var connection = node.connection;
      if (node.member || node.substitute || mirrors.uses(node)) {
        continue;
      }
      if (connection != null && !connection.isIdle()) {
        scheduleDrop();
        continue;
      }
      nodes.remove(node.address());
      node.closeSlowAttempts();
      if (connection != null) {
        connection.close("the address is not a member of the cluster");
      }
    }
  }

  private void scheduleDrop() {
    if (!dropScheduled) {
      dropScheduled = true;
      var unused =
          loop.schedule(
              () -> {
                dropScheduled = false;
                dropUnusedEndpoints();
              },
              TimeUnit.SECONDS.toNanos(1));
    }
  }

  /**
   * Returns the error from a node that is reachable but not serving yet, or null if there is none.
   */
  @Nullable Error rejection() {
    // If any node accepts the client, another node's refusal is not why a call failed.
    var accepted = nodes.values().stream().anyMatch(Endpoint::isUp);
    return nodes.values().stream()
        .filter(node -> !node.isUp() && !(accepted && node.isRefused()))
        .map(node -> node.rejection)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the TLS or authentication error with which every endpoint keeps failing, or null if a
   * retry might still succeed. Each endpoint must have been tried after {@code sinceNanos}, because
   * the client's files may have been replaced before then.
   */
  @Nullable Error refusal(long sinceNanos) {
    var allRefused =
        nodes.values().stream()
            .allMatch(node -> node.refusals >= MAX_REFUSALS && node.refusedNanos - sinceNanos >= 0);
    return allRefused ? rejection() : null;
  }

  /**
   * Returns the "wrong cluster" error that a node has sent, or null if there is none or a retry
   * might still succeed. Retrying is pointless once no node of the client's own cluster is
   * connected and the unreachable nodes have had time to restart.
   */
  @Nullable Error wrongClusterError() {
    if (nodes.values().stream().anyMatch(Endpoint::isUp)) {
      return null;
    }
    var foreignNodes = nodes.values().stream().filter(Endpoint::isWrongCluster).toList();
    return !foreignNodes.isEmpty()
            && (foreignNodes.size() == nodes.size()
                || System.nanoTime() - lastNodeDownNanos > RESTART_GRACE_NANOS)
        ? foreignNodes.get(0).rejection
        : null;
  }

  /**
   * Returns one line per disconnected node with the reason, for example {@code n1 127.0.0.1:7400:
   * connection refused}.
   */
  List<String> downReasons() {
    return nodes.values().stream()
        .filter(node -> !node.isUp())
        .map(node ->
            node + ": " + (node.downReason.isEmpty() ? "not connected yet" : node.downReason))
        .toList();
  }

  void close() {
    closed = true;
    for (var node : new ArrayList<>(nodes.values())) {
      node.closeSlowAttempts();
      if (node.connection != null) {
        node.connection.close("the client is closed");
      }
    }
  }
}
