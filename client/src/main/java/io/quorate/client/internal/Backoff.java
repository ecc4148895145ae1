package io.quorate.client.internal;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Computes exponential backoff delays, each jittered to between 50% and 100% of its value. */
final class Backoff {
  private final long initialNanos;
  private final long maxNanos;

  Backoff(long initialMs, long maxMs) {
    initialNanos = TimeUnit.MILLISECONDS.toNanos(initialMs);
    maxNanos = TimeUnit.MILLISECONDS.toNanos(maxMs);
  }

  /**
   * Returns the delay in nanoseconds after the {@code count}-th consecutive failure, counting from
   * 0.
   */
  long delay(int count) {
    return jitter(Math.min(maxNanos, initialNanos << Math.min(count, 20)));
  }

  static long jitter(long nanos) {
    return nanos / 2 + ThreadLocalRandom.current().nextLong(nanos / 2 + 1);
  }
}
