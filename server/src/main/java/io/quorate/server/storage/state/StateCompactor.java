package io.quorate.server.storage.state;

import com.google.common.util.concurrent.Futures;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.storage.disk.DiskUsage;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the {@link io.quorate.store.CompactionControl} of the state. One thread follows the free
 * space, and another runs the compactions that free some.
 */
public final class StateCompactor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateCompactor.class);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  /** More spare space than writes and compactions can use up in {@link #AMPLE_CHECK_INTERVAL}. */
  private static final long AMPLE_BYTES = 8L << 30;

  private static final Duration AMPLE_CHECK_INTERVAL = Duration.ofSeconds(5);

  /** The time between runs while space is short. */
  private static final Duration URGENT_DELAY = Duration.ofSeconds(1);

  /** How many times as long as a run took the next one waits, unless space is short. */
  private static final int PAUSE_FACTOR = 9;

  private final LocalState state;
  private final Duration interval;
  private final Supplier<DiskUsage> disk;
  private final BackgroundTask limiter;
  private final BackgroundTask reclaimer;
  private volatile boolean isShortOfSpace;

  /** The durable position at which a run last found nothing to do. */
  private TermIndex checked = TermIndex.NONE;

  StateCompactor(LocalState state, Duration interval, Supplier<DiskUsage> disk) {
    this.state = state;
    this.interval = interval;
    this.disk = disk;
    this.reclaimer = new BackgroundTask("quorate-reclaimer", this::reclaim);
    this.limiter = new BackgroundTask("quorate-compaction-limiter", this::limit);
    reclaimer.wakeIn(interval);
    limiter.wake();
  }

  private void limit() {
    DiskUsage usage = disk.get();
    limiter.wakeIn(usage.spareBytes() > AMPLE_BYTES ? AMPLE_CHECK_INTERVAL : CHECK_INTERVAL);
    boolean wasShortOfSpace = isShortOfSpace;
    isShortOfSpace =
        state
            .query(it -> it.compactions().limit(usage.spareBytes(), usage.full()) || usage.full())
            .orElse(false);
    if (isShortOfSpace != wasShortOfSpace) {
      LOG.info(
          "compactions {}: {} bytes of disk space are available",
          isShortOfSpace ? "run in small steps to save space" : "run normally again",
          usage.availableBytes());
    }
    if (isShortOfSpace) {
      reclaimer.wakeIn(URGENT_DELAY);
    }
  }

  private void reclaim() {
    long began = System.nanoTime();
    TermIndex durable = state.durable();
    if ((isShortOfSpace || !durable.equals(checked)) && !state.query(this::reclaim).orElse(true)) {
      checked = durable;
    }
    reclaimer.wakeIn(interval.plusNanos(PAUSE_FACTOR * (System.nanoTime() - began)));
  }

  private boolean reclaim(Engine engine) {
    boolean isFull = disk.get().full();
    if (isFull) {
      engine.dropTrimmedChanges();
    }
    return engine.compactions().reclaim(() -> disk.get().spareBytes(), isFull);
  }

  /**
   * Removes all deleted and overwritten records from the disk, and blocks until that is done.
   *
   * @throws RequestException if the state is closed, or a part of it could not be compacted
   */
  public static void compact(LocalState state, Supplier<DiskUsage> disk) {
    // The caller may be a virtual thread, whose carrier a native call would occupy.
    var task = new FutureTask<>(() -> state.query(engine -> compact(engine, disk)));
    NodeThreads.platform().name("quorate-manual-compaction").start(task);
    if (!Futures.getUnchecked(task)
        .orElseThrow(() -> RequestException.unavailable("this node's state is not open"))) {
      throw RequestException.refused(
          "some files were not compacted, because they are being compacted already or the disk has"
              + " too little free space; retry, and enlarge the disk if that fails too");
    }
  }

  private static boolean compact(Engine engine, Supplier<DiskUsage> disk) {
    engine.flush();
    engine.dropTrimmedChanges();
    return engine.compactions().compactAll(() -> disk.get().spareBytes());
  }

  @Override
  public void close() {
    limiter.close();
    reclaimer.close();
  }
}
