package io.quorate.server.raft;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the membership and the leader of a group. Implementations are thread-safe and never
 * block.
 */
public interface MembershipControl {
  /**
   * Replaces the Raft configuration using joint consensus. Only one change may be in progress at a
   * time. The peers must already be running as members or learners.
   */
  CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners);

  /**
   * Transfers leadership to the voter with the given id. The future fails with {@code REFUSED} or
   * {@code TIMEOUT} if the target does not become the leader in time.
   */
  CompletableFuture<Void> transferLeadership(String target, Duration timeout);
}
