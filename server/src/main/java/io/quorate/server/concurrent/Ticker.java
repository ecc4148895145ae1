package io.quorate.server.concurrent;

import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The thread that runs a node's short background tasks. On an idle node, waking a thread costs more
 * CPU time than running such a task, so periodic tasks run at multiples of their interval from a
 * common origin. Intervals that are multiples of 100 ms therefore share their wakeups. The tasks
 * must not block, or they would delay each other. Thread-safe.
 */
public final class Ticker implements AutoCloseable {
  private final ScheduledExecutorService executor = BackgroundTask.newExecutor("quorate-ticker");
  private final LongSupplier clock;
  private final long originNanos;
  final ThreadProgress.Steps tasks = new ThreadProgress.Steps();

  public Ticker() {
    this(Deadline.SYSTEM_CLOCK);
  }

  /**
   * Creates a ticker whose tasks measure time with the given clock, in nanoseconds. The thread
   * still sleeps in real time, so a task keeps running even if a test has stopped the clock.
   */
  public Ticker(LongSupplier clock) {
    this.clock = clock;
    this.originNanos = clock.getAsLong();
  }

  /** Returns the clock for the deadlines of this ticker's tasks. */
  public LongSupplier clock() {
    return clock;
  }

  public ThreadProgress progress() {
    return tasks;
  }

  /** Creates a task that runs on this thread. Nothing is scheduled yet. */
  public BackgroundTask newTask(BackgroundTask.Work work) {
    return new BackgroundTask(executor, this, work);
  }

  /**
   * Checks a condition periodically, and wakes a task that may block whenever it holds. This is for
   * conditions that no event announces. The task has no thread until it is first needed.
   *
   * @return the task, which stops the checks when it is closed
   */
  public BackgroundTask wakeWhen(
      Duration interval, BooleanSupplier condition, BackgroundTask task) {
    BackgroundTask.Work check =
        () -> {
          if (condition.getAsBoolean()) {
            task.wake();
          }
        };
    task.closeWith(newTask(check).every(interval));
    return task;
  }

  Deadline nextMultipleOf(Duration interval) {
    long now = clock.getAsLong();
    return new Deadline(now + interval.toNanos() - (now - originNanos) % interval.toNanos(), clock);
  }

  /** Stops the thread. To wait for a running task, close that task. */
  @Override
  public void close() {
    executor.shutdown();
  }
}
