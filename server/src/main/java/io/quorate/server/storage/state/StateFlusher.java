package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.store.StorageFullException;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Flushes RocksDB's memtables on a background thread once the unflushed data exceeds a size or age
 * limit, or would take too long to replay. RocksDB runs without a WAL, so after a crash the Raft
 * log is replayed from the last flushed entry.
 *
 * <p>A second thread compacts the key ranges in which tombstones slow down scans.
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
  private final LongSupplier spareBytes;
  private final BackgroundTask task;
  private final BackgroundTask compactor;
  private volatile Deadline nextCompaction = Deadline.after(Duration.ZERO);
  private long lastFlushNanos = System.nanoTime();
  private long flushedApplyNanos;

  /**
   * Starts the flusher thread.
   *
   * @param spareBytes the supplier of the remaining free bytes if the disk is full, or -1
   *     otherwise. On a full disk, the flusher uses this space for compactions that remove deleted
   *     data
   */
  public StateFlusher(
      LocalState state, long flushBytes, Duration interval, LongSupplier spareBytes) {
    this.spareBytes = spareBytes;
    this.state = state;
    this.flushBytes = flushBytes;
    this.intervalNanos = interval.toNanos();
    this.task = new BackgroundTask("quorate-flusher", this::poll);
    this.compactor = new BackgroundTask("quorate-compactor", this::compactDeletedRanges);
    // The periodic run starts the compactions that become necessary without any writes.
    task.every(interval);
    state.onChange(() -> task.wakeIn(CHECK_DELAY));
  }

  private void poll() {
    if (state.query(Engine::hasDeletedRanges).orElse(false)) {
      compactor.wakeBy(nextCompaction);
    }
    long applyNanos = state.applyNanos();
    long maxAgeNanos =
        applyNanos - flushedApplyNanos < MAX_APPLY_TIME.toNanos()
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
    boolean flushed = engine.durable().equals(engine.applied());
    long spare = spareBytes.getAsLong();
    if (flushed && spare < 0) {
      return false;
    }
    boolean due =
        engine.unflushedBytes() >= flushBytes || System.nanoTime() - lastFlushNanos >= maxAgeNanos;
    if (due) {
      try {
        if (!flushed) {
          engine.flush();
        }
      } catch (StorageFullException e) {
        state.markDiskFull("the state could not be made durable: " + e.getMessage());
        throw e;
      }
      if (spare >= 0) {
        engine.compact(spareBytes);
      }
    }
    return due;
  }

  private void compactDeletedRanges() {
    // A request that arrived during the previous run does not include the pause after it. On a full
    // disk, only the flusher may compact.
    if (!nextCompaction.isPast() || spareBytes.getAsLong() >= 0) {
      return;
    }
    long began = System.nanoTime();
    var _ =
        state.query(
            engine -> {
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
  }
}
