package io.quorate.server.storage.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.concurrent.NodeThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the space on the disk of the data and holds the ballast. Space is judged as if the
 * ballast were in place, so that giving it back does not look like recovery; FULL ends only when
 * the ballast fits again. A daemon thread looks every {@link DiskSpaceConfig#pollInterval}.
 */
public final class DiskGuard implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskGuard.class);

  /** Less would be used up while the log and the state are opened. */
  private static final long LEAST_RESERVE = 4 << 20;

  /** A node that starts needs its processor and its disk for other things than the ballast. */
  private static final Duration BALLAST_DELAY = Duration.ofSeconds(5);

  /**
   * Told of every change, on the guard's thread or on that of {@link DiskGuard#release}, with the
   * guard's lock held: hand off.
   */
  @FunctionalInterface
  public interface Listener {
    void changed(DiskSpace space, long usableBytes);
  }

  private final Ballast ballast;
  private final DiskSpaceConfig config;
  private final UsableSpace usableSpace;
  private final Listener listener;

  private final ScheduledExecutorService thread = NodeThreads.scheduler("disk-guard");

  private volatile DiskSpace space = DiskSpace.OK;
  private volatile long usableBytes;

  /** Set by release(): somebody met "no space left", whatever the file system reports. */
  @GuardedBy("this")
  private boolean released;

  /** The ballast is made when it is missing and there is room. */
  @GuardedBy("this")
  private boolean keepsBallast;

  /** Looks once, then goes on looking, and after some seconds keeps the ballast. */
  public DiskGuard(Path dataDir, DiskSpaceConfig config, Listener listener) throws IOException {
    this(dataDir, config, UsableSpace.of(Files.createDirectories(dataDir)), listener);
  }

  DiskGuard(Path dataDir, DiskSpaceConfig config, UsableSpace usableSpace, Listener listener)
      throws IOException {
    this.ballast = new Ballast(dataDir.resolve("ballast"), config.ballastBytes());
    this.config = config;
    this.usableSpace = usableSpace;
    this.listener = listener;
    ballast.removeUnfinished();
    poll();
    long period = config.pollInterval().toMillis();
    var _ = thread.scheduleWithFixedDelay(this::poll, period, period, TimeUnit.MILLISECONDS);
    var _ = thread.schedule(this::keepBallast, BALLAST_DELAY.toMillis(), TimeUnit.MILLISECONDS);
  }

  synchronized void keepBallast() {
    keepsBallast = true;
    poll();
  }

  public DiskSpace space() {
    return space;
  }

  /** What a disk that is FULL has left; -1 = it is not FULL. */
  public long spareBytes() {
    return space == DiskSpace.FULL ? usableBytes : -1;
  }

  /**
   * Whether somebody who met "no space left" may try again: the disk is not FULL any more, or what
   * the ballast gave is there in good part.
   */
  public boolean hasReserve() {
    return space != DiskSpace.FULL
        || usableBytes >= Math.max(config.ballastBytes() / 2, LEAST_RESERVE);
  }

  /**
   * Gives the ballast back and declares the disk FULL until the ballast fits again. For whoever is
   * told FULL, and for whoever meets "no space left on device" before the next look.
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
    change(DiskSpace.FULL, usableBytes);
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
    DiskSpace next = judge(usable - ballast.missingBytes());
    if (next != DiskSpace.FULL && !ballast.isPresent() && (keepsBallast || released)) {
      next = restoreBallast(next);
    }
    change(next, usable);
  }

  @GuardedBy("this")
  private DiskSpace restoreBallast(DiskSpace next) {
    try {
      ballast.create();
      released = false;
      return next;
    } catch (IOException e) {
      LOG.debug("the ballast does not fit yet", e);
      return released ? DiskSpace.FULL : next;
    }
  }

  private DiskSpace judge(long bytes) {
    long fullMargin = space == DiskSpace.FULL ? config.marginBytes() : 0;
    if (bytes < config.fullBytes() + fullMargin) {
      return DiskSpace.FULL;
    }
    long lowMargin = space == DiskSpace.OK ? 0 : config.marginBytes();
    return bytes < config.lowBytes() + lowMargin ? DiskSpace.LOW : DiskSpace.OK;
  }

  private void change(DiskSpace next, long usable) {
    if (next == space) {
      return;
    }
    space = next;
    try {
      listener.changed(next, usable);
    } catch (RuntimeException e) {
      // Must not end the schedule: nobody would watch the disk from then on.
      LOG.error("a listener failed on {}", next, e);
    }
  }

  /** Leaves the ballast for the next start. */
  @Override
  public void close() {
    thread.shutdownNow();
  }
}
