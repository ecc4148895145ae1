package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.storage.disk.DiskUsage;
import io.quorate.store.StorageFullException;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Flushes RocksDB's memtables on a background thread once the unflushed data exceeds a size or age
 * limit, or would take too long to replay. RocksDB runs without a WAL, so after a crash the Raft
 * log is replayed from the last flushed entry.
 *
 * <p>A second thread compacts the key ranges in which tombstones slow down scans. The flusher also
 * owns the {@link StateCompactor}.
 */
public final class StateFlusher implements AutoCloseable {
  /** How soon after a write the size of the unflushed data is checked. */
  private static final Duration CHECK_DELAY = Duration.ofMillis(500);

  /**
   * The time spent on applying entries after which they are flushed. A new JVM needs about ten
   * times as long to replay them.
   */
  private static final Duration MAX_APPLY_TIME = Duration.ofMillis(100);

  /** Keeps a busy node from writing many small files for the sake of {@link #MAX_APPLY_TIME}. */
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(3);

  /** How many times as long as a compaction took the next one waits. */
  private static final int COMPACTION_PAUSE_FACTOR = 9;

  private final LocalState state;
  private final long flushBytes;
  private final long intervalNanos;
  private final Supplier<DiskUsage> disk;
  private final StateCompactor stateCompactor;
  private final BackgroundTask task;
  private final BackgroundTask compactor;
  private volatile Deadline nextCompaction = Deadline.after(Duration.ZERO);
  private long lastFlushNanos = System.nanoTime();
  private long flushedApplyNanos;

  /**
   * Starts the flusher thread.
   *
   * @param disk measures the free space, which limits the compactions
   */
  public StateFlusher(
      LocalState state, long flushBytes, Duration interval, Supplier<DiskUsage> disk) {
    this.disk = disk;
    this.state = state;
    this.flushBytes = flushBytes;
    this.intervalNanos = interval.toNanos();
    this.task = new BackgroundTask("quorate-flusher", this::poll);
    this.compactor = new BackgroundTask("quorate-compactor", this::compactDeletedRanges);
    this.stateCompactor = new StateCompactor(state, interval, disk);
    // The periodic run starts the compactions that become necessary without any writes.
    task.every(interval);
    state.onChange(() -> task.wakeIn(CHECK_DELAY));
  }

  private void poll() {
    if (state.query(Engine::hasDeletedRanges).orElse(false)) {
      compactor.wakeBy(nextCompaction);
    }
    long applyNanos = state.applyNanos();
    // On a full disk, deletes are flushed early, because only then do they free space.
    long maxAgeNanos =
        applyNanos - flushedApplyNanos < MAX_APPLY_TIME.toNanos() && !disk.get().full()
            ? intervalNanos
            : Math.min(intervalNanos, MIN_INTERVAL.toNanos());
    if (state.query(engine -> flushIfDue(engine, maxAgeNanos)).orElse(false)) {
      lastFlushNanos = System.nanoTime();
      flushedApplyNanos = applyNanos;
    } else if (state.query(engine -> !engine.durable().equals(engine.applied())).orElse(false)) {
      task.wakeBy(new Deadline(lastFlushNanos + maxAgeNanos).orLater(Deadline.after(CHECK_DELAY)));
    }
  }

  private boolean flushIfDue(Engine engine, long maxAgeNanos) {
    if (engine.durable().equals(engine.applied())) {
      return false;
    }
    boolean due =
        engine.unflushedBytes() >= flushBytes || System.nanoTime() - lastFlushNanos >= maxAgeNanos;
    if (due) {
      try {
        engine.flush();
      } catch (StorageFullException e) {
        state.markDiskFull("the state could not be made durable: " + e.getMessage());
        throw e;
      }
    }
    return due;
  }

  private void compactDeletedRanges() {
    // A request that arrived during the previous run does not include the pause after it.
    if (!nextCompaction.isPast()) {
      return;
    }
    long began = System.nanoTime();
    var _ =
        state.query(engine -> {
          engine.compactDeletedRanges();
          return true;
        });
    nextCompaction =
        Deadline.after(Duration.ofNanos(COMPACTION_PAUSE_FACTOR * (System.nanoTime() - began)));
  }

  @Override
  public void close() {
    task.close();
    compactor.close();
    stateCompactor.close();
  }
}
