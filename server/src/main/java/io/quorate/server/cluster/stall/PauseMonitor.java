package io.quorate.server.cluster.stall;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.concurrent.NodeThreads;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Detects process pauses of any cause with a daemon thread that sleeps briefly and measures how
 * late it wakes up. Retains the last {@link #MAX_PAUSES} pauses.
 */
public final class PauseMonitor implements AutoCloseable {
  private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();
  private static final int MAX_PAUSES = 32;

  private static final List<GarbageCollectorMXBean> COLLECTORS =
      ManagementFactory.getGarbageCollectorMXBeans();

  private final long thresholdNanos;
  private final LongSupplier gcMillis;

  @GuardedBy("this")
  private final Deque<ProcessPause> pauses = new ArrayDeque<>();

  // The next two fields need no lock, because only the polling thread accesses them.
  private long lastNanos;
  private long lastGcMillis;
  private volatile boolean closed;

  /**
   * Creates a monitor that detects pauses of this process, and starts its thread.
   *
   * @param threshold the minimum delay that counts as a pause
   */
  public PauseMonitor(Duration threshold) {
    this(threshold, System.nanoTime(), PauseMonitor::totalGcMillis);
    NodeThreads.platform().name("quorate-pause-monitor").start(this::run);
  }

  /** Creates a pause monitor without a background thread, so that tests can poll it directly. */
  PauseMonitor(Duration threshold, long nowNanos, LongSupplier gcMillis) {
    this.thresholdNanos = threshold.toNanos();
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

  void poll(long nowNanos) {
    long late = nowNanos - lastNanos - POLL_INTERVAL_NANOS;
    long currentGcMillis = gcMillis.getAsLong();
    if (late >= thresholdNanos) {
      add(new ProcessPause(new TimeInterval(lastNanos, nowNanos), currentGcMillis - lastGcMillis));
    }
    lastNanos = nowNanos;
    lastGcMillis = currentGcMillis;
  }

  private synchronized void add(ProcessPause pause) {
    pauses.addLast(pause);
    if (pauses.size() > MAX_PAUSES) {
      pauses.removeFirst();
    }
  }

  /** Returns the most recent process pauses, oldest first. */
  synchronized List<ProcessPause> pauses() {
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
   * @param gcMillis the time spent on garbage collection during the pause
   */
  record ProcessPause(TimeInterval interval, long gcMillis) {}
}
