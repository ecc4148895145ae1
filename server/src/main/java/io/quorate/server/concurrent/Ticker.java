package io.quorate.server.concurrent;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs short periodic tasks every few milliseconds on one shared thread. They share a thread
 * because, on an idle node, waking up a thread costs more CPU time than running such a task. Tasks
 * must not block, or they would delay each other.
 */
public final class Ticker implements AutoCloseable {
  public static final Duration TICK = Duration.ofMillis(10);

  private static final Logger LOG = LoggerFactory.getLogger(Ticker.class);

  private final List<Registration> registrations = new CopyOnWriteArrayList<>();
  private final PeriodicTask thread = new PeriodicTask("quorate-ticker", TICK, this::tick);

  /**
   * The registration of a periodic task. Closing it stops the task, and waits for the current run
   * to finish.
   */
  public final class Registration implements AutoCloseable {
    private final PeriodicTask.Task task;

    @GuardedBy("this")
    private boolean closed;

    private Registration(PeriodicTask.Task task) {
      this.task = task;
    }

    private synchronized void runOnce() {
      if (closed) {
        return;
      }
      try {
        task.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (Exception e) {
        FatalErrorHandler.current().check(e);
        LOG.warn("a periodic task failed: {}", e.toString(), e);
      }
    }

    @Override
    public void close() {
      registrations.remove(this);
      synchronized (this) {
        closed = true;
      }
    }
  }

  /** Runs the task once every {@link #TICK} from now on. Exceptions from the task are logged. */
  @CanIgnoreReturnValue
  public Registration register(PeriodicTask.Task task) {
    Registration registration = new Registration(task);
    registrations.add(registration);
    return registration;
  }

  private void tick() {
    registrations.forEach(Registration::runOnce);
  }

  @Override
  public void close() {
    thread.close();
  }
}
