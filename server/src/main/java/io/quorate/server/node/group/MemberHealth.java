package io.quorate.server.node.group;

import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.raft.UnreachablePrimaryAdvice;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * Determines whether this member is ready to serve reads and whether the cluster accepts writes.
 */
final class MemberHealth {
  private static final Duration ELECTION_GRACE_PERIOD = Duration.ofSeconds(3);

  private final RatisGroup replicator;
  private final LocalState state;
  private final RaftMemberSupervisor supervisor;
  private final SnapshotFetcher fetcher;
  private final ReadService reader;
  private final ClusterApi cluster;

  /**
   * The last time at which this node was an active member of the cluster and the cluster had a
   * leader, or 0 if that has never been the case.
   */
  private volatile long lastContactNanos;

  MemberHealth(GroupCoreComponents core, ReadService reader, ClusterApi cluster) {
    this.replicator = core.replicator;
    this.state = core.state;
    this.supervisor = core.supervisor;
    this.fetcher = core.fetcher;
    this.reader = reader;
    this.cluster = cluster;
  }

  Optional<String> notReadyReason() {
    String halted = state.haltReason();
    if (halted != null) {
      return Optional.of(halted);
    }
    if (!state.isOpen()) {
      return Optional.of(supervisor.stopReason().orElse("the state is being opened or replaced"));
    }
    return replicator.leadership().role() == Role.NONE
        ? Optional.of("not a running member yet")
        : replicator
            .fenceReason()
            .map(reason -> "disk_stalled: " + reason)
            .or(() -> incompleteReason().map(fetcher::withLastError))
            .or(replicator::unconfirmedReason)
            .or(this::noContactReason)
            .or(this::catchUpReason);
  }

  /** A rolling restart stops the next node once this one is ready, so it must be able to commit. */
  private Optional<String> catchUpReason() {
    return replicator.hasCaughtUp()
        ? Optional.empty()
        : Optional.of("this node is receiving the entries that it missed while it was down");
  }

  private Optional<String> incompleteReason() {
    Optional<String> recovery = replicator.recoveryReason();
    if (recovery.isPresent()) {
      return recovery;
    }
    if (replicator.log().isReplaying()) {
      return Optional.of(replicator.log().toString());
    }
    return reader.areReadsBlocked()
        ? Optional.of("this node has not received its state yet")
        : Optional.empty();
  }

  /**
   * Returns why this node should not be counted toward a majority, for example before another node
   * is stopped. A short loss of contact during an election is not reported.
   */
  private Optional<String> noContactReason() {
    Leadership leadership = replicator.leadership();
    Duration limit = replicator.minElectionTimeout().multipliedBy(5);
    long nanos = System.nanoTime();
    if (leadership.isLeader()
        ? leadership.ready()
        : !leadership.leader().isEmpty()
            && replicator
                .sinceLeaderContact()
                .filter(since -> since.compareTo(limit) < 0)
                .isPresent()) {
      lastContactNanos = nanos;
      return Optional.empty();
    }
    long lastContact = lastContactNanos;
    if (lastContact == 0) {
      return Optional.of("no leader has contacted this node since it started" + advice());
    }
    return nanos - lastContact < ELECTION_GRACE_PERIOD.toNanos() + limit.toNanos()
        ? Optional.empty()
        : Optional.of(
            leadership.isLeader()
                ? "this leader has lost contact with a majority of the voters"
                : "no leader has contacted this node for "
                    + Duration.ofNanos(nanos - lastContact).toSeconds()
                    + " s"
                    + advice());
  }

  private String advice() {
    return UnreachablePrimaryAdvice.advice(replicator).map(advice -> "; " + advice).orElse("");
  }

  /**
   * Returns why the cluster cannot accept writes, or empty if a leader is known, ready and
   * currently confirmed by a majority.
   */
  Optional<String> notWritableReason() {
    Optional<String> notReady = notReadyReason();
    if (notReady.isPresent()) {
      return notReady;
    }
    try {
      var status =
          cluster
              .status(
                  StatusRequest.getDefaultInstance(),
                  RequestContext.internal(Duration.ofSeconds(1)))
              .join();
      return status.getWritable() ? Optional.empty() : Optional.of(status.getReason());
    } catch (RequestException | CompletionException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
