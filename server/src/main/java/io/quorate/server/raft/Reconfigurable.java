package io.quorate.server.raft;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** Changes who is in the group and who leads it. Any thread; none blocks. */
public interface Reconfigurable {
  /**
   * Replaces the configuration (joint consensus); one at a time. The peers must exist as running
   * members or learners.
   */
  CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners);

  /**
   * Hands leadership to the voter with this id; fails with REFUSED or TIMEOUT when it did not take
   * it in time.
   */
  CompletableFuture<Void> transferLeadership(String target, Duration timeout);
}
