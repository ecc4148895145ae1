package io.quorate.server.cluster.election;

import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.LeaderHistory.WonElection;
import java.util.List;
import java.util.Optional;

/**
 * Provides this node's local observations of past leaders, including its own terms as the leader.
 */
public interface ElectionObservations {
  /**
   * Records that this node now accepts writes as the leader. A primary does so later than Ratis
   * reports it as ready, because it waits for its replicas.
   */
  void onReady();

  /** Returns the timings of the last election that this node won. */
  WonElection lastWonElection();

  /** Returns the most recent leader that this node knows of from before the given Raft term. */
  LeaderTerm leaderBefore(long term);

  /**
   * Returns the known leaders of the terms strictly between {@code after} and {@code before},
   * oldest first.
   */
  List<LeaderTerm> leadersBetween(long after, long before);

  /**
   * Adds a past leader and its term, as reported by another node, to this node's list of known
   * leaders.
   */
  void addReportedLeader(LeaderTerm led);

  /**
   * Returns this node's diagnosis of why it lost leadership in the given term, or empty if it
   * detected no stall.
   */
  Optional<Stall> stallInTerm(long term);

  /**
   * Returns how many log entries were reported to clients with an unknown outcome during this
   * node's last term as the leader.
   */
  long unknownEntries();
}
