package io.quorate.server.security;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A lock-free rate limiter that allows bursts of one second's worth of permits. It implements the
 * generic cell rate algorithm (ITU-T I.371), which, unlike Guava's limiter, can tell a rejected
 * caller how long to wait.
 */
public final class RateLimit {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The time at which all permits are available again. */
  private final AtomicLong refilledAt = new AtomicLong(System.nanoTime());

  /** Takes a permit and returns 0, or returns the nanoseconds until a permit is available. */
  public long tryAcquire(long permitsPerSecond) {
    long now = System.nanoTime();
    while (true) {
      long current = refilledAt.get();
      long debt = Math.max(0, current - now) + SECOND_NANOS / permitsPerSecond;
      if (debt > SECOND_NANOS) {
        return debt - SECOND_NANOS;
      }
      if (refilledAt.compareAndSet(current, now + debt)) {
        return 0;
      }
    }
  }
}
