package io.quorate.server.concurrent;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A named daemon thread that runs a task periodically, or immediately when woken. If the task
 * throws an exception, the exception is logged and the task keeps running on schedule. An {@link
 * Error} halts the node.
 */
public final class PeriodicTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  /** The work to run periodically. Any exception that it throws is logged. */
  public interface Task {
    void run() throws Exception;
  }

  private final Object signal = new Object();
  private final Task task;
  private final Duration interval;
  private final Thread thread;
  private boolean woken;
  private long waitMs;
  private volatile boolean closed;

  public PeriodicTask(String name, Duration interval, Task task) {
    this.task = task;
    this.interval = interval;
    this.waitMs = interval.toMillis();
    this.thread = NodeThreads.platform().name(name).start(this::loop);
  }

  public void wake() {
    synchronized (signal) {
      woken = true;
      signal.notifyAll();
    }
  }

  /**
   * Shortens the wait before the next run to the given time. Only the task itself may call this.
   */
  public void runAgainIn(long ms) {
    waitMs = Math.clamp(ms, 1, Math.max(1, interval.toMillis()));
  }

  private void loop() {
    while (!closed) {
      try {
        synchronized (signal) {
          if (!woken) {
            signal.wait(waitMs);
          }
          woken = false;
        }
        waitMs = interval.toMillis();
        if (!closed) {
          task.run();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      } catch (Exception e) {
        FatalErrorHandler.current().check(e);
        LOG.warn("{}: {}", thread.getName(), e.toString(), e);
      }
    }
  }

  /** Stops the thread, and waits up to 10 seconds for a running task to finish. */
  @Override
  public void close() {
    closed = true;
    wake();
    try {
      thread.join(10_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
