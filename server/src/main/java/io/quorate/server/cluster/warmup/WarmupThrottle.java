package io.quorate.server.cluster.warmup;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Lets the node's own work have the processors first, though not for ever: a cluster that is busy
 * from its first second on will meet its first fail-over, too. For one thread.
 */
final class WarmupThrottle {
  /** Time over which the load is looked at. */
  private static final Duration LOOK = Duration.ofMillis(200);

  private final BooleanSupplier busy;
  private final CountDownLatch stopping;

  /**
   * @param busy whether the processors had little left since it was asked last
   */
  WarmupThrottle(BooleanSupplier busy, CountDownLatch stopping) {
    this.busy = busy;
    this.stopping = stopping;
  }

  /**
   * Returns once the processors have something left, at the latest after about so long.
   *
   * @return false = the node is stopping
   */
  boolean await(Duration atMost) throws InterruptedException {
    long begin = System.nanoTime();
    boolean _ = busy.getAsBoolean(); // of the time before
    do {
      if (stopping.await(LOOK.toMillis(), TimeUnit.MILLISECONDS)) {
        return false;
      }
    } while (busy.getAsBoolean() && System.nanoTime() - begin < atMost.toNanos());
    return true;
  }
}
