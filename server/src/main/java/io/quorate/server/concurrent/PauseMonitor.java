package io.quorate.server.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Detects process pauses of any cause with a daemon thread that sleeps briefly and measures how
 * late it wakes up. Retains the last {@link #MAX_PAUSES} long pauses. Thread-safe.
 */
public final class PauseMonitor implements AutoCloseable {
  private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(50).toNanos();

  /** Shorter delays also occur on an idle machine, and are not reported. */
  private static final long MIN_DELAY_NANOS = Duration.ofMillis(5).toNanos();

  private static final int MAX_PAUSES = 32;

  private static final List<GarbageCollectorMXBean> COLLECTORS =
      ManagementFactory.getGarbageCollectorMXBeans();

  private final long thresholdNanos;
  private final Consumer<ProcessPause> listener;
  private final LongSupplier gcMillis;

  @GuardedBy("this")
  private final Deque<ProcessPause> pauses = new ArrayDeque<>();

  @GuardedBy("this")
  private long lastGcMillis;

  private volatile long lastNanos;
  private volatile boolean closed;

  /**
   * Creates a monitor that detects pauses of this process, and starts its thread.
   *
   * @param threshold the minimum delay for which a pause is retained
   * @param listener the callback for every pause, including short ones; it must not block
   */
  public static PauseMonitor start(Duration threshold, Consumer<ProcessPause> listener) {
    var monitor =
        new PauseMonitor(threshold, listener, System.nanoTime(), PauseMonitor::totalGcMillis);
    NodeThreads.platform().name("quorate-pause-monitor").start(monitor::run);
    return monitor;
  }

  /** Creates a pause monitor without a background thread, so that tests can poll it directly. */
  public PauseMonitor(
      Duration threshold, Consumer<ProcessPause> listener, long nowNanos, LongSupplier gcMillis) {
    this.thresholdNanos = threshold.toNanos();
    this.listener = listener;
    this.gcMillis = gcMillis;
    this.lastNanos = nowNanos;
    this.lastGcMillis = gcMillis.getAsLong();
  }

  private void run() {
    while (!closed) {
      LockSupport.parkNanos(this, POLL_INTERVAL_NANOS);
      poll(System.nanoTime());
    }
  }

  /**
   * Reports a pause that has just ended, if the monitor's own thread has not run yet. All threads
   * resume together after a pause, so call this before a decision that depends on pauses.
   */
  public void catchUp(long nowNanos) {
    if (nowNanos - lastNanos > 2 * POLL_INTERVAL_NANOS) {
      poll(nowNanos);
    }
  }

  /** Records that the process is running at the given time. */
  public synchronized void poll(long nowNanos) {
    long elapsed = nowNanos - lastNanos;
    if (elapsed <= 0) {
      return;
    }
    long currentGcMillis = gcMillis.getAsLong();
    long late = elapsed - POLL_INTERVAL_NANOS;
    if (late >= MIN_DELAY_NANOS) {
      var pause =
          new ProcessPause(new TimeInterval(lastNanos, nowNanos), currentGcMillis - lastGcMillis);
      listener.accept(pause);
      if (late >= thresholdNanos) {
        pauses.addLast(pause);
        if (pauses.size() > MAX_PAUSES) {
          pauses.removeFirst();
        }
      }
    }
    lastGcMillis = currentGcMillis;
    lastNanos = nowNanos;
  }

  /** Returns the most recent long pauses, oldest first. */
  public synchronized List<ProcessPause> pauses() {
    return List.copyOf(pauses);
  }

  private static long totalGcMillis() {
    long sum = 0;
    for (GarbageCollectorMXBean collector : COLLECTORS) {
      sum += collector.getCollectionTime();
    }
    return sum;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * A period during which this process did not run.
   *
   * @param interval the time between the two polls that enclose the pause
   * @param gcMillis the time spent on garbage collection during the pause
   */
  public record ProcessPause(TimeInterval interval, long gcMillis) {
    /** Returns how late the second poll was, which is a lower bound of the pause's length. */
    public Duration delay() {
      return Duration.ofNanos(interval.nanos() - POLL_INTERVAL_NANOS);
    }

    /** Returns whether garbage collection accounts for most of the pause. */
    public boolean isGarbageCollection() {
      return gcMillis * 2 > delay().toMillis();
    }
  }
}
