package io.quorate.harness.load;

import java.util.concurrent.CountDownLatch;

/** A source of time and timed waits that tests can replace. */
interface Clock {
  /** Returns the current time on the same scale as {@link System#nanoTime}. */
  long nanos();

  /**
   * Waits until the latch is released or the clock reaches the deadline. Returns whether the latch
   * was released.
   */
  boolean await(CountDownLatch latch, long deadline) throws InterruptedException;
}
