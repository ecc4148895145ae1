package io.quorate.server.concurrent;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** A bell for one thread: signals while it is busy are remembered as one. */
public final class CoalescingSignal {
  private final Semaphore pending = new Semaphore(0);

  /** Never blocks. */
  public void signal() {
    pending.release();
  }

  /** Returns at a signal, after the time, or with the interrupt flag set. */
  public void await(Duration limit) {
    try {
      pending.tryAcquire(limit.toNanos(), TimeUnit.NANOSECONDS);
      pending.drainPermits();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
