package io.quorate.server.concurrent;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs work when it is woken, at a deadline, or periodically. A task runs on the {@link Ticker}, or
 * on its own thread, which starts when the task is first scheduled. Thread-safe.
 *
 * <p>Only the earliest request is kept, and a run satisfies all requests that precede its start.
 * The work must therefore find out from the current state what is due, and request another run for
 * anything that is due later. A request during a run causes another run.
 *
 * <p>If the work throws an exception, it is logged, and the task runs again after its interval, or
 * after a second if it has none. An {@link Error} halts the node.
 */
public final class BackgroundTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundTask.class);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
  private static final Set<ErrorCode> LEADER_CHANGES =
      Set.of(ErrorCode.NOT_LEADER, ErrorCode.UNAVAILABLE, ErrorCode.LEADERSHIP_LOST);

  /** The work of a task. */
  public interface Work {
    void run() throws Exception;
  }

  private final ScheduledExecutorService executor;
  private final Work work;
  private final @Nullable Ticker ticker;
  private final ReentrantLock running = new ReentrantLock();
  private volatile @Nullable Duration interval;
  private volatile @Nullable BackgroundTask trigger;
  private volatile boolean closed;

  /** The time of the next run, or null if none is scheduled. Written under the lock. */
  private volatile @Nullable Deadline due;

  @GuardedBy("this")
  private @Nullable Future<?> timer;

  /** Creates a task that may block, because it has its own thread. Nothing is scheduled yet. */
  public BackgroundTask(String threadName, Work work) {
    this(newExecutor(threadName), null, work);
  }

  BackgroundTask(ScheduledExecutorService executor, @Nullable Ticker ticker, Work work) {
    this.executor = executor;
    this.ticker = ticker;
    this.work = work;
  }

  static ScheduledExecutorService newExecutor(String threadName) {
    var executor =
        new ScheduledThreadPoolExecutor(
            1,
            NodeThreads.platform().name(threadName).factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return executor;
  }

  /** Makes the task also run periodically, or changes its interval. Returns the task. */
  @CanIgnoreReturnValue
  public BackgroundTask every(Duration period) {
    interval = period;
    scheduleNextPeriod();
    return this;
  }

  /** Closes the task that wakes this one when this one is closed. */
  void closeWith(BackgroundTask waker) {
    trigger = waker;
  }

  /** Runs the task as soon as possible. Never blocks. */
  public void wake() {
    wakeIn(Duration.ZERO);
  }

  /** Runs the task after the delay, or earlier. Never blocks. */
  public void wakeIn(Duration delay) {
    wakeBy(Deadline.after(delay, ticker == null ? Deadline.SYSTEM_CLOCK : ticker.clock()));
  }

  /**
   * Runs the task at the deadline, or earlier. Never blocks. If an earlier run is scheduled, this
   * only reads a field, so it can be called for every request or log entry.
   */
  public void wakeBy(Deadline deadline) {
    if (!isDueBy(deadline)) {
      schedule(deadline);
    }
  }

  private boolean isDueBy(Deadline deadline) {
    Deadline next = due;
    return next != null && next.nanoTime() - deadline.nanoTime() <= 0;
  }

  private synchronized void schedule(Deadline deadline) {
    if (!closed && !isDueBy(deadline)) {
      cancelTimer();
      due = deadline;
      timer =
          executor.schedule(
              () -> run(deadline), deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private synchronized void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  /** Returns false if the timer was replaced or canceled after it had fired. */
  private synchronized boolean begin(Deadline fired) {
    if (closed || !fired.equals(due)) {
      return false;
    }
    due = null;
    timer = null;
    return true;
  }

  private void run(Deadline fired) {
    running.lock();
    try {
      if (ticker != null) {
        ticker.tasks.begin();
      }
      if (begin(fired)) {
        runWork();
        scheduleNextPeriod();
      }
    } catch (Error e) {
      // The executor would only store the error in the timer's future.
      FatalErrorHandler.current().uncaughtException(Thread.currentThread(), e);
    } finally {
      if (ticker != null) {
        ticker.tasks.end();
      }
      running.unlock();
    }
  }

  private void runWork() {
    try {
      work.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      FatalErrorHandler.current().check(e);
      LOG.atLevel(isLeaderChange(e) ? Level.DEBUG : Level.WARN)
          .setCause(e)
          .log("{}: {}", Thread.currentThread().getName(), e.toString());
      if (interval == null) {
        wakeIn(RETRY_DELAY);
      }
    }
  }

  /** Returns whether a proposal failed for lack of a leader, which is logged elsewhere. */
  private static boolean isLeaderChange(Exception e) {
    return e instanceof ExecutionException
        && e.getCause() instanceof RequestException rejection
        && LEADER_CHANGES.contains(rejection.error().getCode());
  }

  private void scheduleNextPeriod() {
    Duration period = interval;
    if (period != null) {
      wakeBy(ticker == null ? Deadline.after(period) : ticker.nextMultipleOf(period));
    }
  }

  /** Stops the task and its thread, and waits up to 10 seconds for a run to finish. */
  @Override
  public void close() {
    closed = true;
    cancelTimer();
    BackgroundTask waker = trigger;
    if (waker != null) {
      waker.close();
    }
    if (ticker == null) {
      executor.shutdown();
    }
    if (Uninterruptibles.tryLockUninterruptibly(running, CLOSE_TIMEOUT)) {
      running.unlock();
    }
  }
}
