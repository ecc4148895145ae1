package io.quorate.server.backup.repository;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToLongFunction;

/**
 * Loads a list of items in the background, and returns the results in order. Both the number and
 * the size of the items that are loaded ahead are limited. Not thread-safe.
 */
public final class ReadAhead<I, O> implements AutoCloseable {
  /** Loads one item. Called concurrently. */
  public interface Loader<I, O> {
    O load(I item) throws IOException;
  }

  private final List<I> items;
  private final ToLongFunction<I> size;
  private final Loader<I, O> loader;
  private final int maxItems;
  private final long maxBytes;
  private final ExecutorService threads;
  private final Deque<Future<O>> pending = new ArrayDeque<>();
  private long pendingBytes;
  private int returned;

  /**
   * Starts loading the first items.
   *
   * @param maxBytes the limit on the total size of the items ahead; one item is always allowed
   */
  public ReadAhead(
      List<I> items, ToLongFunction<I> size, Loader<I, O> loader, int maxItems, long maxBytes) {
    this.items = items;
    this.size = size;
    this.loader = loader;
    this.maxItems = maxItems;
    this.maxBytes = maxBytes;
    this.threads =
        Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("quorate-read-ahead").factory());
    fill();
  }

  /** Returns the result for the next item, or throws the exception that loading it caused. */
  public O next() throws IOException {
    Future<O> result = pending.removeFirst();
    pendingBytes -= size.applyAsLong(items.get(returned++));
    fill();
    return await(result);
  }

  private void fill() {
    while (returned + pending.size() < items.size() && pending.size() < maxItems) {
      I item = items.get(returned + pending.size());
      long bytes = size.applyAsLong(item);
      if (!pending.isEmpty() && pendingBytes + bytes > maxBytes) {
        return;
      }
      pendingBytes += bytes;
      pending.add(threads.submit(() -> loader.load(item)));
    }
  }

  /** Waits for a task of a restore, and throws the exception that it failed with. */
  public static <T> T await(Future<T> task) throws IOException {
    try {
      // A future that is already complete does not check for an interrupt.
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return task.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException cause -> throw cause;
        case RuntimeException cause -> throw cause;
        case null, default -> throw new IllegalStateException(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while restoring", e);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
