package io.quorate.server.warmup;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Delays the JIT warm-up of the failover code while the CPUs are busy, so that real work has
 * priority. The delay is bounded, because a cluster that is always busy also needs its first
 * failover to be fast. Not thread-safe.
 */
final class WarmupThrottle {
  /** The interval over which the CPU load is measured. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

  private final BooleanSupplier busy;
  private final CountDownLatch stopping;

  /**
   * Creates a throttle that postpones the JIT warm-up while the CPUs are busy.
   *
   * @param busy whether the CPUs were busy since the previous call
   */
  WarmupThrottle(BooleanSupplier busy, CountDownLatch stopping) {
    this.busy = busy;
    this.stopping = stopping;
  }

  /**
   * Blocks until the CPUs are no longer busy or approximately {@code maxWait} has elapsed.
   *
   * @return false if the node is stopping
   */
  boolean await(Duration maxWait) throws InterruptedException {
    long begin = System.nanoTime();
    // Discard the first reading. This call only starts a new interval for measuring the CPU load.
    boolean _ = busy.getAsBoolean();
    do {
      if (stopping.await(SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        return false;
      }
    } while (busy.getAsBoolean() && System.nanoTime() - begin < maxWait.toNanos());
    return true;
  }
}
