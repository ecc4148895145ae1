package io.quorate.server.health;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time for which a periodic thread has been able to run. It does not advance while the process
 * is paused, so that no work appears overdue after a garbage collection or a suspended machine. Not
 * thread-safe.
 */
final class RunningClock {
  private final long maxStepNanos;
  private final LongSupplier nanoTime;
  private long lastNanos;
  private long runningNanos;
  private boolean wasPaused;

  RunningClock(Duration interval, LongSupplier nanoTime) {
    this.maxStepNanos = 2 * interval.toNanos();
    this.nanoTime = nanoTime;
    this.lastNanos = nanoTime.getAsLong();
  }

  /** Returns the running time in nanoseconds. Must be called at least once per interval. */
  long tick() {
    long now = nanoTime.getAsLong();
    runningNanos += Math.min(now - lastNanos, maxStepNanos);
    wasPaused = now - lastNanos > maxStepNanos;
    lastNanos = now;
    return runningNanos;
  }

  /** Returns whether the process was paused between the last two ticks. */
  boolean wasPaused() {
    return wasPaused;
  }
}
