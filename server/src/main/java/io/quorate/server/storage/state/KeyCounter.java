package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.store.StorageException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the number of keys for the status and the metrics. RocksDB's estimate includes recent
 * overwrites, and can be many times too high for a small store. A background thread therefore
 * counts the keys after they have changed, unless the store is large. Thread-safe, except that only
 * one thread may call {@link #poll}.
 */
public final class KeyCounter {
  private static final Logger LOG = LoggerFactory.getLogger(KeyCounter.class);
  private static final long MAX_KEYS = 1_000_000;
  private static final long MAX_BYTES = 256 << 20;
  private static final Duration DELAY = Duration.ofSeconds(1);

  /** The pause after a count, as a multiple of its duration. It limits counting to 1% of a core. */
  private static final int PAUSE_FACTOR = 100;

  /** The longest pause, which also applies after the store has turned out to be too large. */
  private static final long MAX_PAUSE_NANOS = Duration.ofMinutes(5).toNanos();

  /**
   * The result of a count.
   *
   * @param operations the value of {@link Engine#operations} before the count started
   * @param keys the number of keys, or empty if they could not be counted
   * @param nextNanos the earliest time of the next count
   */
  private record Count(Engine engine, long operations, OptionalLong keys, long nextNanos) {}

  private final LocalState state;
  private final long maxKeys;
  private final LongSupplier nanoTime;
  private final BackgroundTask task =
      new BackgroundTask("quorate-key-count", this::countAndReschedule);
  private volatile @Nullable Count last;

  KeyCounter(LocalState state) {
    this(state, MAX_KEYS, System::nanoTime);
  }

  KeyCounter(LocalState state, long maxKeys, LongSupplier nanoTime) {
    this.state = state;
    this.maxKeys = maxKeys;
    this.nanoTime = nanoTime;
  }

  /** Starts counting in the background, until the returned task is closed. */
  public BackgroundTask start() {
    state.onChange(() -> task.wakeIn(DELAY));
    return task;
  }

  private void countAndReschedule() {
    poll();
    Count count = last;
    if (count != null
        && state.query(Engine::operations).orElse(count.operations()) != count.operations()) {
      task.wakeBy(new Deadline(count.nextNanos()).orLater(Deadline.after(DELAY)));
    }
  }

  /** Returns the latest count of the engine's keys, or an estimate if there is none. */
  public long keys(Engine engine) {
    Count count = last;
    return count != null && count.engine().equals(engine)
        ? count.keys().orElseGet(engine::estimateKeys)
        : engine.estimateKeys();
  }

  /** Counts the keys if they may have changed and the pause after the previous count is over. */
  void poll() {
    state.query(this::countIfDue).ifPresent(count -> last = count);
  }

  private Count countIfDue(Engine engine) {
    long start = nanoTime.getAsLong();
    long operations = engine.operations();
    Count previous = last;
    if (previous != null
        && previous.engine().equals(engine)
        && (previous.operations() == operations || start - previous.nextNanos() < 0)) {
      return previous;
    }
    OptionalLong keys = tryCount(engine);
    long end = nanoTime.getAsLong();
    long pause =
        keys.isPresent()
            ? Math.min(PAUSE_FACTOR * (end - start), MAX_PAUSE_NANOS)
            : MAX_PAUSE_NANOS;
    return new Count(engine, operations, keys, end + pause);
  }

  private OptionalLong tryCount(Engine engine) {
    try {
      return engine.countKeys(maxKeys, MAX_BYTES);
    } catch (StorageException e) {
      // The components that serve and verify the data report storage failures.
      LOG.debug("cannot count the keys", e);
      return OptionalLong.empty();
    }
  }
}
