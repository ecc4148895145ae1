package io.quorate.server.raft;

import java.time.Duration;
import java.util.Optional;

/** How far this node and the others have come, as far as it knows. Any thread; none blocks. */
public interface ReplicationProgress {
  /**
   * Index of the entry that holds the configuration in force; for a ready leader one of its own
   * term.
   */
  long configurationIndex();

  /** For the leader: how far the peer's log is known to match ours, fsynced; -1 = unknown. */
  long matchIndex(String peer);

  /** For the leader: time since the peer last answered an append; empty when it never did. */
  Optional<Duration> sinceLastReply(String peer);

  /** For a follower or learner: time since the leader's last append or heartbeat. */
  Optional<Duration> sinceLeaderHeard();
}
