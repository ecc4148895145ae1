package io.quorate.client.internal;

import io.quorate.client.QuorateException;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.status.FaultKind;
import io.quorate.status.NodeState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Queries all nodes for the cluster status in parallel and merges their views. Blocks the calling
 * thread.
 */
record StatusCollector(UnaryRpcClient unary, Duration timeout) {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

  /**
   * How long to wait for each node's status response. The timeout must exceed one second, because
   * the node itself waits up to that long for unresponsive members before it responds.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(2500);

  private static final Comparator<ClusterStatus> BY_AUTHORITY =
      Comparator.comparing((ClusterStatus view) -> view.getNodesCount() > 0)
          .thenComparingLong(ClusterStatus::getEpoch)
          .thenComparing(view -> !isIsolatedOnRequest(view))
          .thenComparing(view -> !view.getLeader().isEmpty())
          .thenComparingLong(ClusterStatus::getTerm)
          .thenComparing(StatusCollector::isFromLeader)
          .thenComparingLong(
              view -> view.getNodesList().stream().filter(NodeStatus::getReachable).count());

  ClusterStatus run() {
    var start = System.nanoTime();
    var first = unary.status(timeout);
    var remaining = timeout.minusNanos(System.nanoTime() - start);
    var limit = remaining.compareTo(RESPONSE_TIMEOUT) < 0 ? remaining : RESPONSE_TIMEOUT;
    if (limit.toMillis() < 1) return first;
    var addresses = new LinkedHashSet<>(unary.addresses());
    first.getNodesList().forEach(node -> addresses.add(node.getAddress()));
    addresses.remove("");
    findNode(first, first.getReportedBy()).ifPresent(node -> addresses.remove(node.getAddress()));
    var pending =
        addresses.stream()
            .map(address ->
                CompletableFuture.supplyAsync(() -> query(address, limit), StatusCollector::start))
            .toList();
    var views = new ArrayList<>(List.of(first));
    pending.forEach(future -> future.join().ifPresent(views::add));
    return merge(views);
  }

  private static void start(Runnable task) {
    var thread = new Thread(task, "quorate-client-status");
    thread.setDaemon(true);
    thread.start();
  }

  private Optional<ClusterStatus> query(String address, Duration limit) {
    try {
      var method = ClusterGrpc.getStatusMethod();
      return Optional.of(
          unary.callNode(
              address, method, StatusRequest.getDefaultInstance(), CONNECT_TIMEOUT, limit, true));
    } catch (QuorateException e) {
      // Skip this node. The other nodes report whether it is reachable.
      return Optional.empty();
    }
  }

  /**
   * Merges the status reports of several nodes. Selects the most authoritative report, normally the
   * leader's, among those from the same cluster as the first report. Adds a warning for each
   * disagreement between the reports.
   */
  static ClusterStatus merge(List<ClusterStatus> views) {
    var group = views.get(0).getGroupId();
    var byNode = new TreeMap<String, ClusterStatus>();
    var warnings = new LinkedHashSet<String>();
    for (var view : views) {
      if (view.getGroupId().equals(group)) {
        byNode.put(view.getReportedBy(), view);
      } else {
        warnings.add(
            "the endpoint of %s belongs to another cluster, with group id %s"
                .formatted(view.getReportedBy(), view.getGroupId()));
      }
    }
    var best = byNode.values().stream().max(BY_AUTHORITY).orElseThrow();
    byNode.remove("");
    var merged = best.toBuilder();
    // A node that was isolated on request says so itself, and its broken links follow from that.
    var connected = byNode.values().stream().filter(view -> !isIsolatedOnRequest(view)).toList();
    for (var view : byNode.values()) {
      if (connected.contains(view)) unreachableFromPeers(view, connected).ifPresent(warnings::add);
      secondLeader(view, best).ifPresent(warnings::add);
      for (var i = 0; i < merged.getNodesCount(); i++) {
        var listed = merged.getNodes(i);
        var own = findNode(view, view.getReportedBy());
        if (!listed.getReachable() && own.filter(it -> isSame(it, listed)).isPresent()) {
          merged.setNodes(i, cutOff(own.get(), listed));
        }
      }
    }
    return merged
        .clearMirrors()
        .addAllMirrors(mirrors(best, byNode.values()))
        .addAllWarnings(warnings)
        .build();
  }

  /**
   * Returns the mirrors of the best report, completed with those that only other nodes can reach.
   * In particular, a mirror that is cut off from the cluster still reports its own staleness.
   */
  private static Collection<MirrorStatus> mirrors(
      ClusterStatus best, Collection<ClusterStatus> views) {
    var byId = new LinkedHashMap<String, MirrorStatus>();
    Stream.concat(Stream.of(best), views.stream())
        .flatMap(view -> view.getMirrorsList().stream())
        .forEach(mirror ->
            byId.merge(
                mirror.getNodeId(),
                mirror,
                (first, other) -> isLost(first) && !isLost(other) ? other : first));
    return byId.values();
  }

  private static boolean isLost(MirrorStatus mirror) {
    return mirror.getState().equals("unreachable");
  }

  private static Optional<String> unreachableFromPeers(
      ClusterStatus view, Collection<ClusterStatus> all) {
    var own = findNode(view, view.getReportedBy()).orElse(NodeStatus.getDefaultInstance());
    var peers =
        all.stream()
            .filter(other ->
                other.getNodesList().stream()
                    .anyMatch(node -> isSame(node, own) && !node.getReachable()))
            .map(ClusterStatus::getReportedBy)
            .toList();
    if (peers.isEmpty()) return Optional.empty();
    var isLeader = isFromLeader(view);
    return Optional.of(
        "%s answers%s, but %s cannot reach it%s"
            .formatted(
                view.getReportedBy(),
                isLeader && view.getWritable() ? " and accepts writes" : "",
                String.join(", ", peers),
                isLeader && view.getMode().equals("primary-replica")
                    ? "; repair the network, or stop this primary before you promote a replica"
                    : ""));
  }

  private static Optional<String> secondLeader(ClusterStatus view, ClusterStatus best) {
    if (!isFromLeader(view) || view.getLeader().equals(best.getLeader())) return Optional.empty();
    return Optional.of(
        "%s still acts as the leader, in epoch %d%s"
            .formatted(
                view.getLeader(),
                view.getEpoch(),
                view.getWritable() ? ", and accepts writes that may be lost; stop it" : ""));
  }

  /**
   * Returns the status of a node that the leader cannot reach, by combining the node's own report
   * with the lag that the leader has measured.
   */
  private static NodeStatus cutOff(NodeStatus own, NodeStatus listed) {
    var links =
        own.getFaultsList().stream()
            .filter(
                fault -> FaultKind.of(fault).isLink() && NodeState.of(own) != NodeState.ISOLATED)
            .map(HealthFault::getReason)
            .filter(reason -> !own.getReason().contains(reason));
    var reasons = Stream.concat(Stream.of(own.getReason()).filter(it -> !it.isEmpty()), links);
    var works = List.of("running", "lagging").contains(own.getState());
    return own.toBuilder()
        .clearLagEntries()
        .clearLagOperations()
        .clearLagBytes()
        .mergeFrom(listed.toBuilder().clearTerm().clearAppliedIndex().clearDataBytes().build())
        .setRole(own.getRole())
        .setState(works ? "isolated" : own.getState())
        .setReason(reasons.collect(Collectors.joining("; ")))
        .build();
  }

  /** Without a leader's report, only a requested isolation gives a node the state "isolated". */
  private static boolean isIsolatedOnRequest(ClusterStatus view) {
    var reachable = view.getNodesList().stream().filter(NodeStatus::getReachable).toList();
    return reachable.size() == 1 && NodeState.of(reachable.get(0)) == NodeState.ISOLATED;
  }

  private static boolean isFromLeader(ClusterStatus view) {
    return !view.getLeader().isEmpty() && view.getLeader().equals(view.getReportedBy());
  }

  /**
   * Returns whether two status entries describe the same node. Compares IDs as well as names,
   * because a replacement node reuses the name of the member that it replaces.
   */
  private static boolean isSame(NodeStatus one, NodeStatus other) {
    return one.getId().equals(other.getId()) && one.getNodeId().equals(other.getNodeId());
  }

  private static Optional<NodeStatus> findNode(ClusterStatus view, String name) {
    return view.getNodesList().stream()
        .filter(node -> node.getId().equals(name) && node.getReachable())
        .findFirst();
  }
}
