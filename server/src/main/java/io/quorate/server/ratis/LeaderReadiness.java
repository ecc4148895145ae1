package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.server.raft.EpochConfirmation;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Role;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines this node's role, and collects the {@link LeaderConditions} that decide whether it may
 * accept writes as the leader. Also tracks whether replicas have confirmed a restarted primary.
 * Thread-safe.
 */
final class LeaderReadiness {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderReadiness.class);

  private final LocalRaftMember division;
  private final EpochFencingInterceptor epochGate;
  private final HighWatermarkGate watermarkGate;
  private final ElectionMonitor elections;
  private final RaftFence fence;
  private final ReplicationTracker tracker;
  private final RaftSettings settings;
  private final boolean keepsData;

  private volatile long readyTerm = -1;

  /**
   * Whether replicas have confirmed that this node is still the primary after its restart. {@link
   * #requireConfirmation} sets this to false. It becomes true again when the replicas confirm or a
   * new promotion completes.
   */
  private volatile boolean confirmed = true;

  private volatile Optional<String> unconfirmedReason = Optional.empty();

  LeaderReadiness(
      LocalRaftMember division,
      EpochFencingInterceptor epochGate,
      HighWatermarkGate watermarkGate,
      ElectionMonitor elections,
      RaftFence fence,
      ReplicationTracker tracker,
      RaftSettings settings,
      boolean keepsData) {
    this.division = division;
    this.epochGate = epochGate;
    this.watermarkGate = watermarkGate;
    this.elections = elections;
    this.fence = fence;
    this.tracker = tracker;
    this.settings = settings;
    this.keepsData = keepsData;
  }

  Leadership leadership() {
    RaftServer.Division current = division.current();
    if (current == null) {
      return new Leadership(Role.NONE, 0, "", false);
    }
    DivisionInfo info = current.getInfo();
    long term = info.getCurrentTerm();
    // Report no role while the Raft member is not running or a promotion is in progress. A term
    // outside the current epoch means that this node has not heard from the new leader yet.
    if (info.getLifeCycleState() != LifeCycle.State.RUNNING
        || epochGate.blocksLocalAppends()
        || !division.origin().hasTerm(term)) {
      return new Leadership(Role.NONE, term, "", false);
    }
    Role role = RaftPeerConverter.role(info.getCurrentRole());
    RaftPeerId leader = info.getLeaderId();
    boolean ready = role == Role.LEADER && conditions(term, info).isReady();
    return new Leadership(role, term, leader == null ? "" : leader.toString(), ready);
  }

  /**
   * Reads the conditions without a lock, so their order matters. The failures are read before Ratis
   * is asked, because they are cleared after a leader has stepped down. The confirmation is read
   * before the gate, because a promotion changes the two in the opposite order.
   *
   * @param info the member's state, or null if the caller does not use {@link
   *     LeaderConditions#isReady}
   */
  private LeaderConditions conditions(long term, @Nullable DivisionInfo info) {
    GroupSpec spec = division.origin();
    return new LeaderConditions(
        term,
        // After a promotion without automatic failover, only the new primary may be the leader,
        // although Ratis may still consider the former primary a voter.
        spec.history() == null
            || spec.history().initialSet().hasVote(division.self())
            || spec.isElected(),
        division.isLogFailed() || division.applyFailure() != null,
        elections.isIsolated(term),
        fence.reason().orElse(null),
        info != null && info.isLeaderReady(),
        readyTerm,
        confirmed,
        unconfirmedReason().orElse(null),
        watermarkGate.isStartingEpoch(),
        keepsData);
  }

  boolean isBecomingLeader() {
    Leadership now = leadership();
    return now.isLeader() && !now.ready() && conditions(now.term(), null).expectsToBeReady();
  }

  boolean mayLead(long term) {
    return conditions(term, null).mayLead();
  }

  String notReadyReason(long term) {
    return conditions(term, null)
        .notReadyReason(() -> division.membership().names(unresponsiveVoters()));
  }

  private List<String> unresponsiveVoters() {
    return division
        .membership()
        .allVoters()
        .filter(id -> !id.equals(division.self()))
        .filter(id ->
            tracker
                .sinceLastReply(id)
                .filter(since -> since.compareTo(settings.electionTimeoutMin()) < 0)
                .isEmpty())
        .toList();
  }

  /**
   * Returns the last term in which Ratis reported that this node, as leader, was ready to serve
   * requests, or -1 if there is none.
   */
  long readyTerm() {
    return readyTerm;
  }

  /** Records that Ratis considers this newly elected leader ready to serve requests. */
  void onLeaderReady() {
    if (!confirmed) {
      checkConfirmation();
    }
    readyTerm = division.currentTerm();
  }

  /**
   * Prevents a restarted primary from serving requests until replicas confirm that it is still the
   * primary.
   */
  void requireConfirmation() {
    confirmed = false;
  }

  /**
   * Lets this primary serve requests without waiting for replicas to confirm that it is still the
   * primary.
   */
  void confirm() {
    confirmed = true;
  }

  /**
   * Checks whether enough replicas have now confirmed that this node is still the primary. Returns
   * true only on the call that detects the confirmation.
   */
  boolean pollConfirmation() {
    return !confirmed && readyTerm == division.currentTerm() && checkConfirmation();
  }

  /**
   * Returns whether enough replicas have confirmed that this node is still the primary. Any reply
   * to an append counts as a confirmation, because a replica that has taken part in another node's
   * promotion rejects the call instead (see {@link EpochFencingInterceptor}). Call this method only
   * after Ratis has reported this leader ready, so that all in-sync set changes in the log are
   * known.
   */
  private boolean checkConfirmation() {
    Set<String> replied =
        division.membership().idsExcept(division.self()).stream()
            .filter(id -> tracker.sinceLastReply(id).isPresent())
            .collect(Collectors.toSet());
    List<ReplicaSet> possibleInSyncSets = watermarkGate.possibleInSyncSets();
    Optional<String> waiting =
        EpochConfirmation.waitingFor(
            division.self(), division.membership(), possibleInSyncSets, replied);
    if (!waiting.equals(unconfirmedReason)) {
      LOG.info("{}", waiting.orElse("replicas have confirmed that this node is still the primary"));
    }
    unconfirmedReason = waiting;
    if (waiting.isEmpty() && !watermarkGate.isStartingEpoch()) {
      confirmed = true;
    }
    return confirmed;
  }

  Optional<String> unconfirmedReason() {
    return confirmed ? Optional.empty() : unconfirmedReason;
  }
}
