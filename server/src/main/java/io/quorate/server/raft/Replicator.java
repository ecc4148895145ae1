package io.quorate.server.raft;

import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Combines all operations on a Raft group: proposing entries, reading replication progress and
 * changing the membership. It is used by the components that monitor or change the membership.
 */
public interface Replicator extends Consensus {
  /**
   * How long a peer may go without responding before it is considered unresponsive. The minimum
   * election timeout is used instead if it is longer.
   */
  Duration CONTACT_TIMEOUT = Duration.ofSeconds(1);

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

  /**
   * Replaces the Raft configuration using joint consensus. Only one change may be in progress at a
   * time. The peers must already be running as members or learners. The future fails with {@code
   * REFUSED} if more than one voter would be added or removed.
   */
  CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners);

  /**
   * Transfers leadership to the voter with the given id. The future fails with {@code REFUSED} or
   * {@code TIMEOUT} if the target does not become the leader in time.
   */
  CompletableFuture<Void> transferLeadership(String target, Duration timeout);

  /** Makes this node {@linkplain #isIsolated ignore its peers} until the deadline. */
  void isolateUntil(Deadline end);

  /**
   * Stops acknowledging entries before they commit, until {@link #resumeTentativeAcks}. Returns a
   * log index that no entry acknowledged in that way exceeds.
   */
  long suspendTentativeAcks();

  void resumeTentativeAcks();

  /**
   * Returns whether the peer has responded to an append recently. Meaningful only on the leader.
   */
  default boolean isResponsive(String peer) {
    Optional<Duration> since = sinceLastReply(peer);
    return since.isPresent() && since.get().compareTo(unresponsiveAfter(CONTACT_TIMEOUT)) < 0;
  }

  /** Returns whether this node is a ready leader, and every other member is responsive. */
  default boolean leadsAllMembers() {
    return leadership().ready() && otherMemberIds().stream().allMatch(this::isResponsive);
  }
}
