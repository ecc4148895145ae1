package io.quorate.server.node.group;

import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.Role;
import io.quorate.server.raft.UnreachablePrimary;
import io.quorate.server.raft.ratis.DivisionSupervisor;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Whether this member serves reads, and whether the cluster takes writes. */
final class MemberHealth {
  private static final Duration ELECTION = Duration.ofSeconds(3);

  private final Replicator replicator;
  private final LocalState state;
  private final DivisionSupervisor keeper;
  private final Supplier<Optional<String>> fenced;
  private final Supplier<Optional<String>> replaying;
  private final ClusterApi cluster;

  /** When this node last had its part in a group with a leader; 0 = not yet. */
  private volatile long countedNanos;

  /**
   * @param fenced why the disk takes no writes; empty when it does
   * @param replaying how far the state is, while much of the log is not applied
   */
  MemberHealth(
      Replicator replicator,
      LocalState state,
      DivisionSupervisor keeper,
      Supplier<Optional<String>> fenced,
      Supplier<Optional<String>> replaying,
      ClusterApi cluster) {
    this.replicator = replicator;
    this.state = state;
    this.keeper = keeper;
    this.fenced = fenced;
    this.replaying = replaying;
    this.cluster = cluster;
  }

  Optional<String> notReadyReason() {
    String halted = state.haltedBecause();
    if (halted != null) {
      return Optional.of(halted);
    }
    if (!state.isOpen()) {
      return Optional.of(keeper.waitingFor().orElse("the state is being opened or replaced"));
    }
    return replicator.leadership().role() == Role.NONE
        ? Optional.of("not a running member yet")
        : fenced
            .get()
            .map(why -> "disk_stalled: " + why)
            .or(replaying)
            .or(replicator::unconfirmedBecause)
            .or(this::notCounted);
  }

  /**
   * Why nobody may count on this node: another one that stops now would leave no majority. An
   * election is not worth a word.
   */
  private Optional<String> notCounted() {
    Leadership now = replicator.leadership();
    Duration limit = replicator.minElectionTimeout().multipliedBy(5);
    long nanos = System.nanoTime();
    if (now.leads()
        ? now.ready()
        : !now.leader().isEmpty()
            && replicator
                .sinceLeaderHeard()
                .filter(since -> since.compareTo(limit) < 0)
                .isPresent()) {
      countedNanos = nanos;
      return Optional.empty();
    }
    long counted = countedNanos;
    if (counted == 0) {
      return Optional.of("no leader has called this node since it started" + advice());
    }
    return nanos - counted < ELECTION.toNanos() + limit.toNanos()
        ? Optional.empty()
        : Optional.of(
            now.leads()
                ? "this leader has lost touch with a majority of the voters"
                : "no leader has called this node for "
                    + Duration.ofNanos(nanos - counted).toSeconds()
                    + " s"
                    + advice());
  }

  private String advice() {
    return UnreachablePrimary.advice(replicator).map(advice -> "; " + advice).orElse("");
  }

  /** Whether a leader is known, ready and confirmed by a majority just now. */
  Optional<String> notWritableReason() {
    Optional<String> unready = notReadyReason();
    if (unready.isPresent()) {
      return unready;
    }
    try {
      var status =
          cluster
              .status(StatusRequest.getDefaultInstance(), RequestContext.own(Duration.ofSeconds(1)))
              .join();
      return status.getWritable() ? Optional.empty() : Optional.of(status.getReason());
    } catch (RequestException | CompletionException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
