package io.quorate.server.request.write;

import java.util.function.LongSupplier;

/**
 * Provides the cluster time that the leader stamps on each log entry.
 *
 * <p>A new leader starts from the last logged time and advances it with its monotonic clock,
 * running up to 5% slower while cluster time is ahead of its wall clock. Cluster time therefore
 * never jumps (a wall clock that is 48 hours ahead expires nothing), never goes backward, and
 * cannot be stopped by one incorrect clock.
 *
 * <p>Cluster time never runs faster than the monotonic clock, not even to make up for time lost in
 * a leader change. Otherwise a lease could expire early and its lock could have two holders. A
 * lease may thus last longer than its TTL, but never shorter.
 *
 * <p>Thread-safe. The proposer uses the clock to stamp entries, and {@code ExpiryProposer} to check
 * for expirations.
 */
final class ClusterClock {
  private static final double SLEW = 0.05;

  private final LongSupplier nanoTime;
  private final LongSupplier wallMs;
  private double timeMs;
  private long lastNanos;

  ClusterClock(LongSupplier nanoTime, LongSupplier wallMs) {
    this.nanoTime = nanoTime;
    this.wallMs = wallMs;
  }

  /**
   * Restarts the clock from the timestamp of the last log entry. Called when this node becomes the
   * leader. In a new cluster, {@code lastLoggedMs} is 0 and the clock starts at the wall-clock
   * time.
   */
  synchronized void startFrom(long lastLoggedMs) {
    timeMs = lastLoggedMs == 0 ? wallMs.getAsLong() : lastLoggedMs;
    lastNanos = nanoTime.getAsLong();
  }

  /**
   * Returns the timestamp for a new log entry, in milliseconds since the Unix epoch. The value
   * never decreases.
   */
  synchronized long now() {
    long nanos = nanoTime.getAsLong();
    double elapsed = Math.max(0, (nanos - lastNanos) / 1e6);
    double behind = wallMs.getAsLong() - (timeMs + elapsed);
    timeMs += elapsed + Math.clamp(behind, -SLEW * elapsed, 0);
    lastNanos = nanos;
    return (long) timeMs;
  }
}
