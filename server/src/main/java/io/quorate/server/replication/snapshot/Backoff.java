package io.quorate.server.replication.snapshot;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff with jitter. The ceiling doubles from {@code min} up to {@code max}, and each
 * delay is chosen at random between half the ceiling and the ceiling.
 */
record Backoff(Duration min, Duration max) {
  /** Returns the delay after the given number of consecutive failures, which must be at least 1. */
  Duration after(int failures) {
    long ceiling = Math.min(max.toNanos(), min.toNanos() << Math.min(failures - 1, 20));
    return Duration.ofNanos(ceiling / 2 + ThreadLocalRandom.current().nextLong(ceiling / 2 + 1));
  }
}
