package io.quorate.retry;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Computes exponential backoff delays, each jittered to between 50% and 100% of its value. */
public record Backoff(Duration initial, Duration max) {
  public Backoff(long initialMs, long maxMs) {
    this(Duration.ofMillis(initialMs), Duration.ofMillis(maxMs));
  }

  /**
   * Returns the delay in nanoseconds after the {@code count}-th consecutive failure, counting from
   * 0.
   */
  public long delay(int count) {
    return jitter(Math.min(max.toNanos(), initial.toNanos() << Math.min(count, 20)));
  }

  /** Returns a random value between 50% and 100% of the given delay. */
  public static long jitter(long nanos) {
    return nanos / 2 + ThreadLocalRandom.current().nextLong(nanos / 2 + 1);
  }
}
