package io.quorate.client;

import java.time.Duration;

/** Reports that the leader has begun to ignore its peers. Immutable. */
public interface LeaderIsolation {
  /** Returns the name of the isolated leader. */
  String node();

  /** Returns the Raft term in which it was the leader. */
  long term();

  /** Returns how long the isolation lasts. */
  Duration duration();

  /**
   * Returns how long the other voters may take to start an election, with their current election
   * timeouts; a shorter isolation may end without an election.
   */
  Duration maxDetectionTime();
}
