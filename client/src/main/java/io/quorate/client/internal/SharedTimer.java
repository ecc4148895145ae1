package io.quorate.client.internal;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single timer shared by all calls. Nearly every call completes long before its timeout, so
 * scanning all calls occasionally is cheaper than scheduling and cancelling a timer for each.
 * Confined to the event loop.
 */
final class SharedTimer {
  /**
   * The minimum interval between two runs of the timer's task, which limits the cost of scanning
   * all calls. A timeout is therefore detected at most this much too late.
   */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final ClientEventLoop loop;
  private final Runnable task;
  private @Nullable Future<?> timer;
  private boolean running;

  /** Whether the timer's task is scheduled to run at {@link #dueAtNanos}. */
  private boolean armed;

  private long dueAtNanos;
  private long earliestRunNanos = System.nanoTime();

  /**
   * Creates a timer.
   *
   * @param task the task that handles everything that is due, and calls {@link #runBy} with the
   *     next due time
   */
  SharedTimer(ClientEventLoop loop, Runnable task) {
    this.loop = loop;
    this.task = task;
  }

  /**
   * Ensures that the task runs when the given time is reached, or earlier.
   *
   * @param nanos the due time as a {@link System#nanoTime} value
   */
  void runBy(long nanos) {
    if (!armed || nanos - dueAtNanos < 0) {
      armed = true;
      dueAtNanos = nanos;
      if (!running) {
        reschedule();
      }
    }
  }

  private void reschedule() {
    // Clear the armed flag first, so that the task is not considered scheduled if the scheduling
    // call throws.
    armed = false;
    if (timer != null) {
      timer.cancel(false);
    }
    var now = System.nanoTime();
    timer = loop.schedule(this::fire, Math.max(dueAtNanos - now, earliestRunNanos - now));
    armed = true;
  }

  private void fire() {
    armed = false;
    running = true;
    try {
      task.run();
    } catch (Throwable e) {
      // Run the task again, because it may have failed before it handled all due calls.
      runBy(System.nanoTime());
      throw e;
    } finally {
      running = false;
      earliestRunNanos = System.nanoTime() + MIN_INTERVAL_NANOS;
      if (armed) {
        reschedule();
      }
    }
  }
}
