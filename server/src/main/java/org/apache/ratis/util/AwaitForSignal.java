package org.apache.ratis.util;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Replaces the Ratis 3.3.1 class of the same name, which loses a signal that arrives after a thread
 * has checked for work but before it waits (docs/development/design/ratis-workarounds.md). This
 * version retains the signal until the next wait. It supports one waiting thread, which is all that
 * Ratis needs.
 *
 * <p>The replacement takes effect only if the server's jar precedes Ratis' jars on the class path.
 * RATIS-2152 proposed a fix. Tested by {@code AwaitForSignalTest} and {@code ClassPathTest}.
 */
public class AwaitForSignal {
  private final String name;
  private final Semaphore signals = new Semaphore(0);

  public AwaitForSignal(Object name) {
    this.name = name + "-" + JavaUtils.getClassSimpleName(getClass());
  }

  /** Blocks until a signal arrives. Returns immediately if one has arrived since the last wait. */
  public void await() throws InterruptedException {
    signals.acquire();
    signals.drainPermits();
  }

  /**
   * Waits up to the given time for a signal, and returns whether one has arrived since the last
   * wait.
   */
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    boolean signaled = signals.tryAcquire(time, unit);
    signals.drainPermits();
    return signaled;
  }

  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
