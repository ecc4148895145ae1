package io.quorate.server.storage.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a stalled or failing disk. A probe thread repeatedly overwrites and fsyncs one block,
 * which needs no new space. A watcher thread, which never touches the disk, measures how long the
 * current write has taken. A hung fsync therefore blocks only the probe thread.
 *
 * <p>The watcher polls once per probe, and more often while it sees a write in progress. A poll
 * that comes late counts only briefly, so that a pause of the whole process is not mistaken for a
 * disk stall.
 */
public final class DiskWatchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatchdog.class);
  private static final int BLOCK_BYTES = 4096;

  /**
   * Receives changes of disk health on the watcher thread. It must not block, because the disk is
   * not monitored during the call.
   */
  @FunctionalInterface
  public interface Listener {
    /**
     * Called when the health of the disk changes.
     *
     * @param reason a human-readable explanation; for {@code HEALTHY}, the duration of the last
     *     write
     * @param sinceNanos the {@link System#nanoTime} of the change; for {@code STALLED}, the start
     *     of the hung write
     */
    void onChange(DiskHealth health, String reason, long sinceNanos);
  }

  /** A test write to the disk, which returns once the data is durable. */
  @FunctionalInterface
  interface Probe {
    void write() throws IOException;
  }

  /** The status of the current or most recent test write to the disk. */
  private record Attempt(long startNanos, boolean done, long durationNanos, String failure) {}

  private final Probe probe;
  private final Duration interval;
  private final Duration threshold;
  private final Listener listener;
  private final Thread prober;
  private final Thread watcher;
  private final LongSupplier nanoTime;
  private volatile Attempt attempt;
  private volatile DiskHealth health = DiskHealth.HEALTHY;
  private volatile boolean closed;

  // The following fields are accessed only by the thread that times the probe writes.
  private long watchedStartNanos;
  private long hangingNanos;

  /**
   * Starts monitoring the disk of a data directory.
   *
   * @param dataDir the directory in which the file {@code probe} is written
   * @param interval the time between two probes
   * @param threshold the probe duration beyond which the disk is {@code STALLED}
   */
  public DiskWatchdog(Path dataDir, Duration interval, Duration threshold, Listener listener) {
    this(
        () -> writeBlock(dataDir.resolve("probe")),
        interval,
        threshold,
        listener,
        System::nanoTime);
  }

  /**
   * Starts a watchdog that reports a disk stall when a test write takes longer than {@code
   * threshold}. It writes often enough to detect a stall within 1.5 times the threshold.
   */
  public static DiskWatchdog of(Path dataDir, Duration threshold, Listener listener) {
    return new DiskWatchdog(dataDir, threshold.multipliedBy(2).dividedBy(5), threshold, listener);
  }

  DiskWatchdog(
      Probe probe,
      Duration interval,
      Duration threshold,
      Listener listener,
      LongSupplier nanoTime) {
    this.probe = probe;
    this.nanoTime = nanoTime;
    this.attempt = new Attempt(nanoTime.getAsLong(), true, 0, "");
    this.interval = interval;
    this.threshold = threshold;
    this.listener = listener;
    this.prober = NodeThreads.platform().name("quorate-disk-probe").start(this::probe);
    this.watcher = NodeThreads.platform().name("quorate-disk-watchdog").start(this::watch);
  }

  public DiskHealth health() {
    return health;
  }

  /**
   * Returns whether the last test write to the disk succeeded and the current one has not exceeded
   * the stall threshold.
   */
  public boolean canWrite() {
    return health == DiskHealth.HEALTHY;
  }

  /** Returns how long the last completed test write to the disk took. */
  public Duration lastWriteDuration() {
    return Duration.ofNanos(attempt.durationNanos());
  }

  private static void writeBlock(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      block.putLong(0, System.nanoTime());
      DurableFiles.writeFully(channel, block);
      channel.force(true);
    }
  }

  private void probe() {
    while (!closed) {
      long start = nanoTime.getAsLong();
      attempt = new Attempt(start, false, attempt.durationNanos(), "");
      String failure = "";
      try {
        probe.write();
      } catch (IOException e) {
        failure = e.toString();
      }
      attempt = new Attempt(start, true, nanoTime.getAsLong() - start, failure);
      if (!failure.isEmpty() || health != DiskHealth.HEALTHY) {
        LockSupport.unpark(watcher);
      }
      LockSupport.parkNanos(this, interval.toNanos());
    }
  }

  private void watch() {
    long period = Math.min(interval.toNanos(), threshold.toNanos() / 10);
    long last = nanoTime.getAsLong();
    while (!closed) {
      long sleep = attempt.done() && canWrite() ? interval.toNanos() : period;
      LockSupport.parkNanos(this, sleep);
      long now = nanoTime.getAsLong();
      check(now - last > sleep + period ? 2 * period : now - last);
      last = now;
    }
  }

  /**
   * Updates the disk health from the status of the current probe.
   *
   * @param elapsedNanos the time since the last check, excluding process pauses
   */
  private void check(long elapsedNanos) {
    Attempt now = attempt;
    if (now.startNanos() != watchedStartNanos) {
      watchedStartNanos = now.startNanos();
      hangingNanos = 0;
    }
    if (!now.done()) {
      hangingNanos = Math.min(hangingNanos + elapsedNanos, nanoTime.getAsLong() - now.startNanos());
      // A test write is still running. Report a change in disk health only once the write has
      // completed or has exceeded the stall threshold.
      if (hangingNanos > threshold.toNanos()) {
        transitionTo(
            DiskHealth.STALLED,
            "a write of %d bytes has been hanging for %d ms"
                .formatted(BLOCK_BYTES, toMillis(hangingNanos)),
            nanoTime.getAsLong() - hangingNanos);
      }
    } else if (!now.failure().isEmpty()) {
      transitionTo(
          DiskHealth.FAILING,
          "a write of %d bytes failed: %s".formatted(BLOCK_BYTES, now.failure()),
          now.startNanos());
    } else {
      transitionTo(
          DiskHealth.HEALTHY,
          "a write took %d ms".formatted(toMillis(now.durationNanos())),
          now.startNanos() + now.durationNanos());
    }
  }

  private void transitionTo(DiskHealth next, String reason, long sinceNanos) {
    if (next == health) {
      return;
    }
    health = next;
    try {
      listener.onChange(next, reason, sinceNanos);
    } catch (RuntimeException e) {
      // Only log the listener's exception, because rethrowing it would stop the thread that
      // monitors the disk.
      LOG.error("disk health listener failed on state {}", next, e);
    }
  }

  private static long toMillis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  /**
   * Stops monitoring the disk. Waits for a test write in progress, which could otherwise recreate
   * the file in a directory that is being deleted, but gives up after the stall threshold.
   */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(prober);
    LockSupport.unpark(watcher);
    if (health != DiskHealth.STALLED) {
      Uninterruptibles.joinUninterruptibly(prober, threshold);
    }
  }
}
