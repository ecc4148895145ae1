package io.quorate.server.storage.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space on the data disk and manages the ballast, a file that reserves space and
 * is deleted when the disk fills up. Free space is evaluated as if the ballast existed, so that
 * deleting it is not mistaken for recovery: the disk stays {@code FULL} until the ballast fits
 * again. A daemon thread polls every {@link DiskSpaceConfig#pollInterval}, or less often while
 * there is ample space.
 */
public final class DiskSpaceMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);

  /**
   * The minimum free space for retrying an operation that failed on a full disk. With less space,
   * reopening the Raft log and the database would immediately fill the disk again.
   */
  private static final long MIN_RESERVE_BYTES = 4 << 20;

  /**
   * The delay before the ballast file (reserved space) is written, so that writing it does not
   * compete with startup for CPU and I/O.
   */
  private static final Duration BALLAST_DELAY = Duration.ofSeconds(5);

  /** More free space than a node can fill in {@link #AMPLE_SPACE_INTERVALS} poll intervals. */
  private static final long AMPLE_BYTES = 4L << 30;

  private static final int AMPLE_SPACE_INTERVALS = 5;

  /**
   * Receives changes of the disk space state. The listener runs with the monitor's lock held, on
   * the polling thread or on the thread that calls {@link DiskSpaceMonitor#release}, and must not
   * block.
   */
  @FunctionalInterface
  public interface Listener {
    void onChange(DiskSpace space, long usableBytes);
  }

  private final Path dataDir;
  private final Ballast ballast;
  private final DiskSpaceConfig config;
  private final UsableSpace usableSpace;
  private final Listener listener;

  private final ScheduledThreadPoolExecutor scheduler = NodeThreads.scheduler("quorate-disk-space");

  private volatile DiskSpace space = DiskSpace.OK;
  private volatile long usableBytes;

  /**
   * Whether a caller of {@link #release} has reported that the disk is full. This overrides the
   * free space reported by the file system.
   */
  @GuardedBy("this")
  private boolean released;

  /**
   * Whether the polling thread creates the ballast file (reserved space) when it is missing and
   * there is room for it.
   */
  @GuardedBy("this")
  private boolean ballastEnabled;

  /**
   * Checks the free space once and starts polling. The ballast file, which reserves space for when
   * the disk fills up, is created a few seconds later.
   */
  public DiskSpaceMonitor(Path dataDir, DiskSpaceConfig config, Listener listener)
      throws IOException {
    this(dataDir, config, UsableSpace.of(Files.createDirectories(dataDir)), listener);
  }

  DiskSpaceMonitor(Path dataDir, DiskSpaceConfig config, UsableSpace usableSpace, Listener listener)
      throws IOException {
    this.dataDir = dataDir;
    this.ballast = new Ballast(dataDir.resolve("ballast"), config.ballastBytes());
    this.config = config;
    this.usableSpace = usableSpace;
    this.listener = listener;
    ballast.deleteTempFile();
    scheduler.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    pollAndReschedule();
    var _ =
        scheduler.schedule(this::enableBallast, BALLAST_DELAY.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void pollAndReschedule() {
    poll();
    boolean isAmple = space == DiskSpace.OK && usableBytes - config.fullBytes() > AMPLE_BYTES;
    long delayMs = config.pollInterval().toMillis() * (isAmple ? AMPLE_SPACE_INTERVALS : 1);
    var _ = scheduler.schedule(this::pollAndReschedule, delayMs, TimeUnit.MILLISECONDS);
  }

  synchronized void enableBallast() {
    ballastEnabled = true;
    poll();
  }

  public DiskSpace space() {
    return space;
  }

  /** Returns the space above the reserve as of the last poll. Never blocks. */
  public long lastBytesAboveReserve() {
    return usableBytes - config.fullBytes();
  }

  /** Measures the file system. */
  public DiskUsage usage() {
    File file = dataDir.toFile();
    return new DiskUsage(
        file.getUsableSpace(), file.getTotalSpace(), config.fullBytes(), space == DiskSpace.FULL);
  }

  /**
   * Returns whether there is enough free space to retry an operation that failed with "no space
   * left on device". This is true if the disk is no longer {@code FULL}, or if deleting the ballast
   * file (reserved space) has left enough room.
   */
  public boolean hasReserve() {
    return space != DiskSpace.FULL
        || usableBytes >= Math.max(config.ballastBytes() / 2, MIN_RESERVE_BYTES);
  }

  /**
   * Frees the reserved space by deleting the ballast file, and marks the disk {@code FULL} until
   * there is room to recreate that file. Call this when notified of {@code FULL}, or when a write
   * fails with "no space left on device" before the next poll.
   */
  public synchronized void release() {
    try {
      ballast.release();
      usableBytes = usableSpace.bytes();
    } catch (IOException e) {
      LOG.error("cannot delete the ballast", e);
      usableBytes = 0;
    }
    released = true;
    transitionTo(DiskSpace.FULL, usableBytes);
  }

  synchronized void poll() {
    long usable;
    try {
      usable = usableSpace.bytes();
    } catch (IOException e) {
      LOG.warn("cannot read the free space of the data directory", e);
      return;
    }
    usableBytes = usable;
    DiskSpace next = classify(usable - ballast.missingBytes());
    if (next != DiskSpace.FULL && !ballast.isPresent() && (ballastEnabled || released)) {
      next = restoreBallast(next);
    }
    transitionTo(next, usable);
  }

  @GuardedBy("this")
  private DiskSpace restoreBallast(DiskSpace next) {
    try {
      ballast.create();
      released = false;
      return next;
    } catch (IOException e) {
      LOG.debug("not enough free space to create the ballast file yet", e);
      return released ? DiskSpace.FULL : next;
    }
  }

  private DiskSpace classify(long bytes) {
    long fullMargin = space == DiskSpace.FULL ? config.marginBytes() : 0;
    if (bytes < config.fullBytes() + fullMargin) {
      return DiskSpace.FULL;
    }
    long lowMargin = space == DiskSpace.OK ? 0 : config.marginBytes();
    return bytes < config.lowBytes() + lowMargin ? DiskSpace.LOW : DiskSpace.OK;
  }

  private void transitionTo(DiskSpace next, long usable) {
    if (next == space) {
      return;
    }
    space = next;
    try {
      listener.onChange(next, usable);
    } catch (RuntimeException e) {
      // Only log the listener's exception, because rethrowing it would cancel the task that polls
      // the free space.
      LOG.error("disk space listener failed on state {}", next, e);
    }
  }

  /** Stops polling. The ballast file (reserved space) is kept for the next startup. */
  @Override
  public void close() {
    scheduler.shutdownNow();
  }

  /** Starts to monitor the free space of the data directory. The caller must close the monitor. */
  public static DiskSpaceMonitor start(NodeConfig config) throws IOException {
    long free = config.get(StorageSettings.MIN_FREE_BYTES);
    return new DiskSpaceMonitor(
        config.dataDir(),
        new DiskSpaceConfig(
            config.get(StorageSettings.BALLAST_BYTES),
            Math.max(4 * free, free + 1),
            free,
            Math.max(free / 2, 1 << 20),
            Duration.ofMillis(200)),
        (space, usable) -> LOG.warn("disk space is {}: {} bytes usable", space, usable));
  }

  /**
   * The free-space thresholds at which the disk is considered low or full. All sizes are in bytes.
   *
   * @param ballastBytes the size of the file that is deleted when the disk is full; 0 disables it
   * @param lowBytes the usable space below which the disk is {@code LOW}
   * @param fullBytes the usable space, with the ballast in place, below which the disk is {@code
   *     FULL}; at most {@code lowBytes}
   * @param marginBytes the hysteresis: how far free space must exceed a threshold before the state
   *     improves
   * @param pollInterval the time between two checks of the free space
   */
  public record DiskSpaceConfig(
      long ballastBytes, long lowBytes, long fullBytes, long marginBytes, Duration pollInterval) {
    public DiskSpaceConfig {
      if (ballastBytes < 0 || fullBytes < 0 || marginBytes < 0 || fullBytes > lowBytes) {
        throw new IllegalArgumentException(
            "expected 0 <= fullBytes <= lowBytes, ballastBytes and marginBytes at least 0, got "
                + "full %d, low %d, ballast %d, margin %d"
                    .formatted(fullBytes, lowBytes, ballastBytes, marginBytes));
      }
    }
  }
}
