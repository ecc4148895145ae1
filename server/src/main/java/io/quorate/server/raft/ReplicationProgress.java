package io.quorate.server.raft;

import java.time.Duration;
import java.util.Optional;

/**
 * Reports the replication progress of the group's members, as known to this node. Implementations
 * are thread-safe and never block.
 */
public interface ReplicationProgress {
  /**
   * Returns the log index of the current Raft membership configuration. On a leader that is ready
   * to serve requests, that log entry belongs to the current term.
   */
  long configurationIndex();

  /**
   * Returns the highest index up to which the peer is known to have fsynced the leader's log, or -1
   * if unknown. Meaningful only on the leader.
   */
  long matchIndex(String peer);

  /**
   * Returns the time since the peer last responded to an append, or empty if it never has.
   * Meaningful only on the leader.
   */
  Optional<Duration> sinceLastReply(String peer);

  /**
   * Returns the time since this follower or learner last received an append or heartbeat from the
   * leader.
   */
  Optional<Duration> sinceLeaderContact();
}
