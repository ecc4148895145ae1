package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.store.StorageFullException;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Flushes RocksDB's memtables on a background thread once the unflushed data exceeds a size or age
 * limit. RocksDB runs without a WAL, so after a crash the Raft log is replayed from the last
 * flushed entry.
 */
public final class StateFlusher implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final LocalState state;
  private final long flushBytes;
  private final long intervalNanos;
  private final LongSupplier spareBytes;
  private final PeriodicTask thread;
  private long lastFlushNanos = System.nanoTime();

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
    this.thread = new PeriodicTask("quorate-flusher", POLL_INTERVAL, this::poll);
  }

  private void poll() {
    if (state.query(this::flushIfDue).orElse(false)) {
      lastFlushNanos = System.nanoTime();
    }
  }

  private boolean flushIfDue(Engine engine) {
    boolean flushed = engine.durable().equals(engine.applied());
    long spare = spareBytes.getAsLong();
    if (flushed && spare < 0) {
      return false;
    }
    boolean due =
        engine.unflushedBytes() >= flushBytes
            || System.nanoTime() - lastFlushNanos >= intervalNanos;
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

  @Override
  public void close() {
    thread.close();
  }
}
