package io.quorate.server.ratis;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.apache.ratis.util.function.CheckedRunnable;

/**
 * Runs the timeouts of a log appender's requests on the appender's own thread. Ratis 3.3.0 starts a
 * timer for each request and never cancels it, so every append and heartbeat wakes a timer thread.
 * The appender wakes up for each heartbeat anyway, so a timeout is late by at most one interval.
 *
 * <p>All requests have the same timeout, so they expire in the order in which they were sent. Used
 * only by the appender's thread.
 */
final class AppendTimeouts implements TimeoutExecutor {
  private record Timeout(long dueNanos, Runnable task) {}

  private final Queue<Timeout> timeouts = new ArrayDeque<>();
  private final LongSupplier nanoTime;

  AppendTimeouts(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  @Override
  public <T extends Throwable> void onTimeout(
      TimeDuration timeout, CheckedRunnable<T> task, Consumer<T> errorHandler) {
    timeouts.add(
        new Timeout(
            nanoTime.getAsLong() + timeout.getUnit().toNanos(timeout.getDuration()),
            () -> {
              try {
                task.run();
              } catch (Throwable e) {
                errorHandler.accept(JavaUtils.cast(e));
              }
            }));
  }

  @Override
  public int getTaskCount() {
    return timeouts.size();
  }

  /** Runs the timeouts that are due. Each does nothing if its request has been answered. */
  void runDue() {
    long now = nanoTime.getAsLong();
    while (!timeouts.isEmpty() && now - timeouts.element().dueNanos() >= 0) {
      timeouts.remove().task().run();
    }
  }
}
