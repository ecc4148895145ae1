package io.quorate.harness.load;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A clock backed by {@link System#nanoTime}. */
final class SystemClock implements Clock {
  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public boolean await(CountDownLatch latch, long deadline) throws InterruptedException {
    return latch.await(deadline - nanos(), TimeUnit.NANOSECONDS);
  }
}
