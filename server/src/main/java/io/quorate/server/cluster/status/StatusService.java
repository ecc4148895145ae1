package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Assembles the cluster status from the status that each member reports. Never blocks. */
public final class StatusService {
  /**
   * How long a member has to respond before it is reported as unreachable. The caller's deadline
   * may shorten this.
   */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(2);

  private final String cluster;
  private final Replicator replicator;
  private final Supplier<NodeStatus> local;
  private final PeerStatusClient probe;
  private final Supplier<Map<String, NodeStatus>> lastKnown;

  /**
   * Creates the service.
   *
   * @param lastKnown supplies the last health report of each other member, by peer ID
   */
  public StatusService(
      String cluster,
      Replicator replicator,
      Supplier<NodeStatus> local,
      PeerStatusClient probe,
      Supplier<Map<String, NodeStatus>> lastKnown) {
    this.lastKnown = lastKnown;
    this.cluster = cluster;
    this.replicator = replicator;
    this.local = local;
    this.probe = probe;
  }

  /**
   * Returns how many more voters can fail before writes stop, judging only by the responses to this
   * leader's heartbeats and probes. Contacts no other node, and returns 0 unless this node is the
   * leader.
   */
  public int localFailureTolerance() {
    if (!replicator.leadership().isLeader()) {
      return 0;
    }
    var statuses = new HashMap<>(lastKnown.get());
    statuses.put(replicator.self(), local.get());
    var view =
        new ClusterStatusSnapshot(
            replicator.self(),
            replicator.membership(),
            statuses,
            Map.of(),
            Map.of(),
            replicator.unresponsiveAfter(CONTACT_TIMEOUT));
    return Math.max(0, view.tolerance(view.reliableVoters()));
  }

  public CompletableFuture<ClusterStatus> cluster(Deadline deadline) {
    return view(deadline)
        .thenApply(view ->
            view.toStatus()
                .setCluster(cluster)
                .setEpoch(replicator.epoch())
                .setGroupId(replicator.groupId())
                .build());
  }

  /**
   * Predicts the effect of stopping a member. The future fails with {@code NOT_FOUND} if there is
   * no such member.
   */
  public CompletableFuture<OkToStopReply> okToStop(String node, Deadline deadline) {
    return view(deadline)
        .thenApply(view -> {
          return OkToStopCheck.evaluate(view, member(view.membership(), node));
        });
  }

  /**
   * Returns the member with the given name, ID or gRPC address.
   *
   * @throws RequestException {@code NOT_FOUND} if no member matches, or {@code INVALID_ARGUMENT} if
   *     several do
   */
  public static PeerAddress member(Membership membership, String node) {
    List<PeerAddress> found = membership.find(node);
    if (found.size() > 1) {
      throw RequestException.invalid(
          "%d members match %s; specify one by its ID: %s"
              .formatted(
                  found.size(),
                  node,
                  found.stream()
                      .map(peer -> peer.id() + " (at " + peer.grpc() + ")")
                      .collect(Collectors.joining(" or "))));
    }
    return found.stream()
        .findFirst()
        .orElseThrow(() -> RequestException.notFound("no node " + node + " in this cluster"));
  }

  /**
   * Requests a peer's status and adds the estimated offset of the peer's clock from this node's.
   */
  private CompletableFuture<NodeStatus> fetchWithClockOffset(String peer, Duration timeout) {
    long sentAtMs = System.currentTimeMillis();
    return probe
        .fetchStatus(peer, timeout)
        .thenApply(status ->
            status.getWallMs() == 0
                ? status
                : status.toBuilder()
                    .setClockOffsetMs(
                        status.getWallMs() - (sentAtMs + System.currentTimeMillis()) / 2)
                    .build());
  }

  private CompletableFuture<ClusterStatusSnapshot> view(Deadline deadline) {
    Membership membership = replicator.membership();
    Duration timeout =
        Stream.of(STATUS_TIMEOUT, deadline.remaining().dividedBy(2)).min(Duration::compareTo).get();
    Map<String, CompletableFuture<Optional<NodeStatus>>> pending = new HashMap<>();
    Map<String, String> foreignNodes = new ConcurrentHashMap<>();
    for (PeerAddress peer : membership.peers()) {
      CompletableFuture<NodeStatus> response =
          peer.id().equals(replicator.self())
              ? CompletableFuture.completedFuture(
                  local.get().toBuilder().setClockOffsetMs(0).build())
              : fetchWithClockOffset(peer.id(), timeout);
      pending.put(
          peer.id(),
          response
              .thenApply(Optional::of)
              .exceptionally(failure -> {
                // The cause is never null here, because thenApply wraps every failure in a
                // CompletionException.
                if (failure.getCause() instanceof RequestException rejection
                    && rejection.error().getCode() == ErrorCode.WRONG_CLUSTER) {
                  foreignNodes.put(peer.id(), rejection.error().getMessage());
                }
                return Optional.empty();
              }));
    }
    return CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> {
          Map<String, NodeStatus> statuses = new HashMap<>();
          pending.forEach(
              (id, response) -> response.join().ifPresent(status -> statuses.put(id, status)));
          return new ClusterStatusSnapshot(
              replicator.self(),
              membership,
              statuses,
              lastKnown.get(),
              foreignNodes,
              replicator.unresponsiveAfter(CONTACT_TIMEOUT));
        });
  }
}
