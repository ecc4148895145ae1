package io.quorate.server.cluster.failover;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.SuccessorRank;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Collects the voters' reports that the leader has exited or resigned, and determines whether a
 * majority agrees. The caller supplies the current time. Not thread-safe.
 */
final class LeaderSuspicionTracker {
  /**
   * How long a voter's report that the leader has exited or resigned remains valid. The voter
   * repeats the report for as long as the leader is gone.
   */
  static final Duration REPORT_TTL = Duration.ofMillis(500);

  private static final Comparator<LeaderSuspicion> BEST_CANDIDATE_FIRST =
      Comparator.comparing(LeaderSuspicion::last).reversed().thenComparing(LeaderSuspicion::rank);

  private record Received(LeaderSuspicion suspicion, long nanos) {}

  private final Map<String, Received> latestByVoter = new HashMap<>();

  void add(LeaderSuspicion suspicion, long nowNanos) {
    latestByVoter.put(suspicion.from(), new Received(suspicion, nowNanos));
  }

  /** Returns whether {@code voter} has recently reported that this leader exited or resigned. */
  boolean contains(String voter, String leader, long term, long nowNanos) {
    return of(leader, term, nowNanos).stream()
        .anyMatch(suspicion -> suspicion.from().equals(voter));
  }

  /**
   * Returns the rank of {@code self} as an election candidate among the voters that reported the
   * leader's failure. Rank 0 is the voter with the longest log, or the best {@link SuccessorRank}
   * among several. Returns empty if {@code self} is not among those voters or if they are not a
   * majority. During a membership change, they must be a majority of both configurations.
   */
  OptionalInt rank(String self, String leader, long term, Membership membership, long nowNanos) {
    List<LeaderSuspicion> suspicions = ofVoters(leader, term, membership, nowNanos);
    Set<String> reporters =
        suspicions.stream().map(LeaderSuspicion::from).collect(Collectors.toSet());
    if (!membership.isMajority(reporters) || !reporters.contains(self)) {
      return OptionalInt.empty();
    }
    return OptionalInt.of(
        suspicions.stream()
            .sorted(BEST_CANDIDATE_FIRST)
            .map(LeaderSuspicion::from)
            .toList()
            .indexOf(self));
  }

  /** Returns why the first candidate comes before the second, as a phrase for a log message. */
  String advantage(String leader, long term, Membership membership) {
    // The reports may have expired while the election was starting.
    List<LeaderSuspicion> ranked =
        latestByVoter.values().stream()
            .map(Received::suspicion)
            .filter(report -> report.term() == term && report.leader().equals(leader))
            .filter(report -> membership.voters().contains(report.from()))
            .sorted(BEST_CANDIDATE_FIRST)
            .toList();
    return ranked.size() > 1 && ranked.get(0).last().equals(ranked.get(1).last())
        ? ranked.get(0).rank().advantageOver(ranked.get(1).rank())
        : "has the longest log";
  }

  /** Returns the number of voters that have reported that this leader exited or resigned. */
  int count(String leader, long term, Membership membership, long nowNanos) {
    return ofVoters(leader, term, membership, nowNanos).size();
  }

  private List<LeaderSuspicion> ofVoters(
      String leader, long term, Membership membership, long nowNanos) {
    Set<String> voters = membership.allVoters().collect(Collectors.toSet());
    return of(leader, term, nowNanos).stream()
        .filter(suspicion -> voters.contains(suspicion.from()))
        .toList();
  }

  private List<LeaderSuspicion> of(String leader, long term, long nowNanos) {
    return latestByVoter.values().stream()
        .filter(received -> nowNanos - received.nanos <= REPORT_TTL.toNanos())
        .map(Received::suspicion)
        .filter(suspicion -> suspicion.term() == term && suspicion.leader().equals(leader))
        .toList();
  }

  /**
   * A voter's report that the leader of a term has failed or resigned.
   *
   * @param leader the leader's peer ID
   * @param last the last entry in the voter's log
   * @param resigned true if the leader announced its resignation, false if its process exited
   */
  record LeaderSuspicion(
      SuccessorRank rank, String leader, long term, TermIndex last, boolean resigned) {
    /** Returns the voter's peer ID. */
    String from() {
      return rank.id();
    }
  }
}
