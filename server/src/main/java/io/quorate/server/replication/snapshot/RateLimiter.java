package io.quorate.server.replication.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;

/**
 * Limits throughput in bytes per second. Each caller is delayed until the bytes of earlier callers
 * could have been sent at the configured rate. A rate of 0 means no limit. Thread-safe.
 */
final class RateLimiter {
  private final long bytesPerSecond;

  /** The earliest time at which the next caller may proceed, on the monotonic clock. */
  @GuardedBy("this")
  private long nextFreeNanos = System.nanoTime();

  RateLimiter(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  void await(int bytes) throws InterruptedIOException {
    if (bytesPerSecond == 0) {
      return;
    }
    try {
      TimeUnit.NANOSECONDS.sleep(reserve(bytes, System.nanoTime()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  /**
   * Reserves the bytes and returns how many nanoseconds the caller must wait before sending them.
   * Idle time does not accumulate credit for bursts.
   */
  synchronized long reserve(int bytes, long now) {
    if (nextFreeNanos - now < 0) {
      nextFreeNanos = now;
    }
    long wait = nextFreeNanos - now;
    nextFreeNanos += (long) (bytes * 1e9 / bytesPerSecond);
    return wait;
  }
}
