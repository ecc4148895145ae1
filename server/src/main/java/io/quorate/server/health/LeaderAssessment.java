package io.quorate.server.health;

import com.google.common.collect.Comparators;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether this follower asks for the replacement of its leader. The design page on health
 * gives the conditions and their reasons. Not thread-safe.
 */
final class LeaderAssessment {
  /** How many leaders in a row are replaced without a longer wait. */
  private static final int PROMPT_REPLACEMENTS = 2;

  /** How long a leader must work to end the backoff. A client may retry a bad request late. */
  private static final Duration PROBATION = Duration.ofSeconds(10);

  private static final Duration FIRST_BACKOFF = Duration.ofSeconds(30);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);

  private final String self;
  private final Duration stuckTimeout;
  private final StallTimer working = new StallTimer();

  /** The number of terms with a faulty leader since a leader last worked, and the last of them. */
  private int faultyTerms;

  private long faultyTerm = -1;

  LeaderAssessment(String self, Duration stuckTimeout) {
    this.self = self;
    this.stuckTimeout = stuckTimeout;
  }

  /**
   * Returns the leader's oldest fault that another leader might not have. Call this on every poll,
   * also on the leader.
   *
   * @param reported the leader's last report
   * @param own this node's faults
   * @param linkTimeout how long the fault of a link must last, at least {@code timeout}
   */
  Optional<HealthFault> findFault(
      Leadership leadership,
      NodeStatus reported,
      List<HealthFault> own,
      Duration timeout,
      Duration linkTimeout,
      long nowNanos) {
    boolean current = reported.getTerm() == leadership.term();
    Optional<HealthFault> fault =
        Stream.concat(
                reported.getFaultsList().stream()
                    .filter(it -> current && isReplaceable(it, timeout)),
                own.stream()
                    .filter(it -> FaultKind.of(it) == FaultKind.PEER_LINK)
                    .filter(it -> it.getPeerId().equals(leadership.leader())))
            .filter(it -> FaultKind.of(it) != FaultKind.PEER_LINK || hasLasted(it, linkTimeout))
            .max(Comparator.comparingLong(HealthFault::getDurationMs));
    if (fault.isPresent() && faultyTerm != leadership.term()) {
      faultyTerm = leadership.term();
      faultyTerms++;
    }
    boolean works = fault.isEmpty() && current && reported.getLeaderReady();
    if (working.update(works, leadership.term(), nowNanos).compareTo(PROBATION) >= 0) {
      faultyTerms = 0;
      faultyTerm = -1;
    }
    return fault;
  }

  private boolean isReplaceable(HealthFault fault, Duration timeout) {
    boolean lasting = hasLasted(fault, timeout);
    return switch (FaultKind.of(fault)) {
      case DISK, STUCK -> true;
      case BLOCKED, APPEND, COMMIT -> lasting;
      case PEER_LINK -> fault.getPeerId().equals(self);
      // The leader is working on an entry, which this node may merely have finished sooner.
      case APPLY -> lasting && hasLasted(fault, stuckTimeout);
      case WRITE_QUORUM, RAFT_LINK, READ, UNKNOWN -> false;
    };
  }

  private static boolean hasLasted(HealthFault fault, Duration time) {
    return fault.getDurationMs() >= time.toMillis();
  }

  /**
   * Returns the request for an election, or empty if the leader should stay despite its fault.
   *
   * @param prompt this node and the members that it reaches promptly; empty if it is slow itself
   */
  Optional<LeadershipIntent> replacement(
      Leadership leadership, HealthFault fault, Membership membership, Set<String> prompt) {
    Set<String> others = new HashSet<>(prompt);
    others.remove(leadership.leader());
    if (!membership.isMajority(others) || !hasLasted(fault, backoff())) {
      return Optional.empty();
    }
    String observer =
        fault.getPeerId().equals(leadership.leader()) ? membership.nameOf(self) + " had " : "";
    return Optional.of(
        LeadershipIntent.newBuilder()
            .setNodeId(leadership.leader())
            .setTerm(leadership.term())
            .setTrigger(FaultKind.of(fault) == FaultKind.DISK ? "disk_stalled" : "unhealthy")
            .setReason(observer + fault.getReason())
            .setFaultMs(fault.getDurationMs())
            .build());
  }

  private Duration backoff() {
    int doublings = Math.min(faultyTerms - PROMPT_REPLACEMENTS - 1, 10);
    return doublings < 0
        ? Duration.ZERO
        : Comparators.min(FIRST_BACKOFF.multipliedBy(1L << doublings), MAX_BACKOFF);
  }
}
