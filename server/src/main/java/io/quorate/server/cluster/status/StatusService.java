package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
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

/** Puts the cluster's status together from what every member says of itself. Never blocks. */
public final class StatusService {
  /** A member that takes longer is called unreachable; the caller may allow less. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private static final Duration SILENT = Duration.ofSeconds(2);

  private final String cluster;
  private final Replicator replicator;
  private final Supplier<NodeStatus> local;
  private final StatusProbe probe;

  public StatusService(
      String cluster, Replicator replicator, Supplier<NodeStatus> local, StatusProbe probe) {
    this.cluster = cluster;
    this.replicator = replicator;
    this.local = local;
    this.probe = probe;
  }

  public NodeStatus local() {
    return local.get();
  }

  public CompletableFuture<ClusterStatus> cluster(Deadline deadline) {
    return view(deadline)
        .thenApply(
            view ->
                view.toStatus()
                    .setCluster(cluster)
                    .setEpoch(replicator.epoch())
                    .setGroupId(replicator.groupId())
                    .build());
  }

  /** Fails with NOT_FOUND when there is no such member. */
  public CompletableFuture<OkToStopReply> okToStop(String node, Deadline deadline) {
    return view(deadline)
        .thenApply(
            view -> {
              return OkToStop.judge(view, member(view.membership(), node));
            });
  }

  /**
   * The member that is meant by a name, an id or a gRPC address. Throws NOT_FOUND, or
   * INVALID_ARGUMENT when several have it.
   */
  public static PeerAddress member(Membership membership, String node) {
    List<PeerAddress> found = membership.find(node);
    if (found.size() > 1) {
      throw RequestException.invalid(
          "%d members are called %s; give the id of the one you mean: %s"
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

  /** The answer, with the offset of the member's clock to this node's. */
  private CompletableFuture<NodeStatus> askNow(String peer, Duration patience) {
    long asked = System.currentTimeMillis();
    return probe
        .ask(peer, patience)
        .thenApply(
            status ->
                status.getWallMs() == 0
                    ? status
                    : status.toBuilder()
                        .setClockOffsetMs(
                            status.getWallMs() - (asked + System.currentTimeMillis()) / 2)
                        .build());
  }

  private CompletableFuture<ClusterView> view(Deadline deadline) {
    Membership membership = replicator.membership();
    Duration patience =
        Stream.of(PATIENCE, deadline.remaining().dividedBy(2)).min(Duration::compareTo).get();
    Map<String, CompletableFuture<Optional<NodeStatus>>> pending = new HashMap<>();
    Map<String, String> strangers = new ConcurrentHashMap<>();
    for (PeerAddress peer : membership.peers()) {
      CompletableFuture<NodeStatus> answer =
          peer.id().equals(replicator.self())
              ? CompletableFuture.completedFuture(
                  local.get().toBuilder().setClockOffsetMs(0).build())
              : askNow(peer.id(), patience);
      pending.put(
          peer.id(),
          answer
              .thenApply(Optional::of)
              .exceptionally(
                  silent -> {
                    // After thenApply it always has a cause.
                    if (silent.getCause() instanceof RequestException refusal
                        && refusal.error().getCode() == ErrorCode.WRONG_CLUSTER) {
                      strangers.put(peer.id(), refusal.error().getMessage());
                    }
                    return Optional.empty();
                  }));
    }
    return CompletableFuture.allOf(pending.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              Map<String, NodeStatus> answers = new HashMap<>();
              pending.forEach(
                  (id, answer) -> answer.join().ifPresent(status -> answers.put(id, status)));
              return new ClusterView(
                  replicator.self(), membership, answers, strangers, replicator.silence(SILENT));
            });
  }
}
