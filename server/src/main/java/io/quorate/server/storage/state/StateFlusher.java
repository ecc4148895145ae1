package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.store.StorageFullException;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Moves the durable index: flushes the engine's memtables, on its own thread, once enough bytes are
 * unflushed or they are old enough. There is no WAL: after a crash the Raft log is replayed from
 * the durable index.
 */
public final class StateFlusher implements AutoCloseable {
  private static final Duration LOOK = Duration.ofMillis(500);

  private final LocalState state;
  private final long flushBytes;
  private final long intervalNanos;
  private final LongSupplier spareBytes;
  private final PeriodicTask thread;
  private long lastFlushNanos = System.nanoTime();

  /**
   * @param spareBytes of a disk that is full: what was deleted is cleared away at once then, as far
   *     as they allow it; -1 = it is not full
   */
  public StateFlusher(
      LocalState state, long flushBytes, Duration interval, LongSupplier spareBytes) {
    this.spareBytes = spareBytes;
    this.state = state;
    this.flushBytes = flushBytes;
    this.intervalNanos = interval.toNanos();
    this.thread = new PeriodicTask("quorate-flusher", LOOK, this::look);
  }

  private void look() {
    if (state.ask(this::flushIfDue).orElse(false)) {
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
        state.full("the state could not be made durable: " + e.getMessage());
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
