package io.quorate.server.concurrent;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Wakes up a single waiting thread. Signals that arrive while the thread is busy are coalesced into
 * one.
 */
public final class CoalescingSignal {
  private final Semaphore pending = new Semaphore(0);

  /** Wakes up the waiting thread, or makes its next wait return immediately. Never blocks. */
  public void signal() {
    pending.release();
  }

  /**
   * Blocks until a signal arrives, the timeout expires or the thread is interrupted. The interrupt
   * flag stays set.
   */
  public void await(Duration timeout) {
    try {
      pending.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
      pending.drainPermits();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
