package io.quorate.server.cluster.election;

import io.quorate.server.raft.LeaderHistory.Led;

/** The port to what the voters say of the end of a leader. */
public interface FailureReports {
  /**
   * Asks all, and waits a moment for those that answer.
   *
   * @param former the leader that was replaced
   * @param term the new leader's, this node's
   */
  FailureReport of(Led former, long term);
}
