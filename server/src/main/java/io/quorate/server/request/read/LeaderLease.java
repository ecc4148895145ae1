package io.quorate.server.request.read;

import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leader lease, which lets the leader serve {@code LEASE} reads without contacting other
 * nodes. After a quorum has confirmed its leadership, the leader assumes that no other leader
 * exists for 0.9 times the configured minimum election timeout. This period starts when the
 * confirmation requests were <em>sent</em>.
 *
 * <p>The lease is deliberately a weaker guarantee than confirming leadership for each read. A
 * confirmation request does not reset a voter's election timer, so the voter may take part in an
 * election right after it responds. The leader's process may also be paused. A lease read can
 * therefore be stale by up to the lease duration. Thread-safe.
 */
public final class LeaderLease {
  private final long durationNanos;
  private final LongSupplier nanoTime;
  // All mutable fields are guarded by this object's monitor.
  private @Nullable ConfirmedReadIndex last;
  private boolean suspended;
  private long notBefore;
  private boolean wasSuspended;

  /**
   * Creates a leader lease that is not valid until a quorum confirms this node's leadership.
   *
   * @param minElectionTimeoutNanos the minimum time that a voter waits for its leader before
   *     starting an election
   */
  LeaderLease(long minElectionTimeoutNanos, LongSupplier nanoTime) {
    this.durationNanos = minElectionTimeoutNanos / 10 * 9;
    this.nanoTime = nanoTime;
  }

  synchronized void onConfirmed(ConfirmedReadIndex round) {
    if (last == null || round.term() > last.term() || round.asOfNanos() - last.asOfNanos() > 0) {
      last = round;
    }
  }

  /**
   * Returns the read index from the last time that a quorum confirmed this node's leadership in the
   * given term, even if the lease has since expired.
   */
  synchronized Optional<ConfirmedReadIndex> lastConfirmed(long term) {
    return last == null || last.term() != term ? Optional.empty() : Optional.of(last);
  }

  /**
   * Returns the read index that was recorded when the leader lease was last renewed. Returns empty
   * if this node does not hold a valid lease in the given Raft term.
   */
  synchronized Optional<ConfirmedReadIndex> held(long term) {
    return lastConfirmed(term)
        .filter(round ->
            !suspended
                && (!wasSuspended || round.asOfNanos() - notBefore >= 0)
                && nanoTime.getAsLong() - round.asOfNanos() < durationNanos);
  }

  /**
   * Suspends the leader lease during a leadership transfer, because another node may become the
   * leader before the lease expires. Call {@link #resume} afterward.
   */
  public synchronized void suspend() {
    suspended = true;
  }

  /**
   * Lifts the suspension of the leader lease after a leadership transfer has completed or been
   * aborted. Only a leadership confirmation that starts after this call can renew the lease.
   */
  public synchronized void resume() {
    suspended = false;
    wasSuspended = true;
    notBefore = nanoTime.getAsLong();
  }
}
