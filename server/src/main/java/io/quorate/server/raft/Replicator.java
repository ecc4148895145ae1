package io.quorate.server.raft;

import java.time.Duration;
import java.util.Optional;

/**
 * Combines all operations on a Raft group: proposing entries, reading replication progress and
 * changing the membership. It is used by the components that monitor or change the membership.
 */
public interface Replicator extends Consensus, ReplicationProgress, MembershipControl {
  /**
   * How long a peer may go without responding before it is considered unresponsive. The minimum
   * election timeout is used instead if it is longer.
   */
  Duration CONTACT_TIMEOUT = Duration.ofSeconds(1);

  /**
   * Returns whether the peer has responded to an append recently. Meaningful only on the leader.
   */
  default boolean isResponsive(String peer) {
    Optional<Duration> since = sinceLastReply(peer);
    return since.isPresent() && since.get().compareTo(unresponsiveAfter(CONTACT_TIMEOUT)) < 0;
  }
}
