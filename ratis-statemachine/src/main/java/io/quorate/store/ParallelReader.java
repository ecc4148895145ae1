package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Spreads point reads over several threads, so that their disk reads overlap. RocksDB's multi-get
 * waits for one disk read after another. The threads exist only while they are in use. Thread-safe.
 */
final class ParallelReader implements AutoCloseable {
  private static final int THREADS = 8;

  /** The number of keys that a thread reads at once, and whose values are in memory together. */
  private static final int SLICE_KEYS = 4;

  private static final long IDLE_SECONDS = 5;

  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("quorate-header-reader-", 1).daemon().factory());

  ParallelReader() {
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Applies {@code read} to slices of the keys, and returns the results in the order of the keys.
   * If a read fails, its exception is thrown.
   */
  <T extends @Nullable Object> List<T> read(List<Bytes> keys, Function<List<Bytes>, List<T>> read) {
    if (keys.size() <= SLICE_KEYS) {
      return read.apply(keys);
    }
    var slices = new ArrayList<CompletableFuture<List<T>>>();
    var tasks = new ArrayList<Runnable>();
    for (int from = 0; from < keys.size(); from += SLICE_KEYS) {
      List<Bytes> slice = keys.subList(from, Math.min(keys.size(), from + SLICE_KEYS));
      slices.add(
          CompletableFuture.supplyAsync(
              () -> read.apply(slice), task -> tasks.add(new FutureTask<>(task, null))));
    }
    tasks.forEach(threads::execute);
    // The caller takes part, because a watchdog considers a thread that only waits to be blocked.
    tasks.reversed().forEach(Runnable::run);
    try {
      // Wait for all slices at once, so that this thread is woken only once.
      CompletableFuture.allOf(slices.toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
    var results = new ArrayList<T>(keys.size());
    slices.forEach(slice -> results.addAll(slice.resultNow()));
    return results;
  }

  /** Waits for the reads that are still running, after which the database may be closed. */
  @Override
  public void close() {
    threads.close();
  }
}
