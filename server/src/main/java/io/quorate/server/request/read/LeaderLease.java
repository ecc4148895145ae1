package io.quorate.server.request.read;

import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leader lease that serves {@code LEASE} reads. After a quorum has confirmed its term,
 * the leader assumes that no other leader exists for 0.9 times the minimum election timeout,
 * measured from when the confirmation requests were <em>sent</em>.
 *
 * <p>This is deliberately weaker than a new confirmation round. A voter that has confirmed the term
 * may start or vote in an election immediately, because the request does not reset its election
 * timer, and a process may be paused. A lease read can therefore be stale by up to the lease
 * duration. Thread-safe.
 */
public final class LeaderLease {
  private final long durationNanos;
  private final LongSupplier nanoTime;
  private @Nullable ConfirmedReadIndex last; // all mutable fields are guarded by this
  private boolean suspended;
  private long notBefore;
  private boolean wasSuspended;

  /**
   * Creates a lease that is not held yet.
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
   * Returns the read index from the quorum confirmation that established the leader lease in the
   * given term, or empty if the lease is not currently held.
   */
  synchronized Optional<ConfirmedReadIndex> held(long term) {
    return lastConfirmed(term)
        .filter(
            round ->
                !suspended
                    && (!wasSuspended || round.asOfNanos() - notBefore >= 0)
                    && nanoTime.getAsLong() - round.asOfNanos() < durationNanos);
  }

  /** Suspends the lease during a leadership transfer, until {@link #resume} is called. */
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
