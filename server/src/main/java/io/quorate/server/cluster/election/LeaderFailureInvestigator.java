package io.quorate.server.cluster.election;

import io.quorate.server.raft.LeaderHistory.LeaderTerm;

/** Collects the voters' observations of why a leader failed. */
public interface LeaderFailureInvestigator {
  /**
   * Asks all voters what they observe of the former leader's process, and waits briefly for their
   * responses.
   *
   * @param former the leader that was replaced
   * @param term the term in which this node became the new leader
   */
  LeaderFailureReport collect(LeaderTerm former, long term);
}
