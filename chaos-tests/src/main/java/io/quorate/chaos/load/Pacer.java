package io.quorate.chaos.load;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Slows a background load down while its test waits for something else, such as a restart. At full
 * speed, the load would take most of the CPU time from that node and from other tests. Thread-safe.
 */
public final class Pacer {
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** Lets a fault that follows a wait for the load meet that load at full speed. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  private final AtomicInteger waiters = new AtomicInteger();
  private volatile long slowFromNanos = System.nanoTime();

  /** Runs an action, during which the load runs at full speed. */
  public void atFullSpeed(Runnable action) {
    var _ =
        callAtFullSpeed(() -> {
          action.run();
          return true;
        });
  }

  /** Like {@link #atFullSpeed}, but returns the action's result. */
  public <T> T callAtFullSpeed(Supplier<T> action) {
    waiters.incrementAndGet();
    try {
      return action.get();
    } finally {
      slowFromNanos = System.nanoTime() + GRACE_PERIOD.toNanos();
      waiters.decrementAndGet();
    }
  }

  /** Pauses the calling thread, except at full speed or in a run with the full counts. */
  public void pace() {
    if (!TestScale.isFull() && waiters.get() == 0 && System.nanoTime() - slowFromNanos > 0) {
      Uninterruptibles.sleepUninterruptibly(PAUSE);
    }
  }
}
