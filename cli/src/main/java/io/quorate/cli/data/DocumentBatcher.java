package io.quorate.cli.data;

import io.quorate.retry.SendWindow;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Groups changes of documents into batches, and keeps several batches in flight. The changes of one
 * document are written in the order in which they were added. Not thread-safe.
 *
 * @param <T> a change of one document
 * @param <R> the result of writing a batch
 */
final class DocumentBatcher<T, R> {
  private static final int BATCH_SIZE = 100;
  private static final int BATCH_BYTES = 256 << 10;

  /** Small enough for a slow embedder to serve all batches in flight within its timeout. */
  private static final int EMBEDDING_BATCH_SIZE = 32;

  /** A batch that has been sent, with its changes by document ID. */
  record Batch<T, R>(SequencedMap<String, T> changes, CompletableFuture<R> written) {}

  private final boolean embeds;
  private final IntSupplier window;
  private final Function<List<T>, CompletableFuture<R>> writer;
  private final Consumer<Batch<T, R>> waiter;
  private final SendWindow pace = new SendWindow();
  private final ArrayDeque<Batch<T, R>> inFlight = new ArrayDeque<>();
  private SequencedMap<String, T> next = new LinkedHashMap<>();
  private long nextBytes;

  /**
   * Creates a batcher.
   *
   * @param embeds whether the writes wait for an embedder
   * @param window the maximum number of batches in flight
   * @param writer starts the write of a batch
   * @param waiter waits for the oldest batch; {@link #add} and {@link #flush} throw what it throws
   */
  DocumentBatcher(
      boolean embeds,
      IntSupplier window,
      Function<List<T>, CompletableFuture<R>> writer,
      Consumer<Batch<T, R>> waiter) {
    this.embeds = embeds;
    this.window = window;
    this.writer = writer;
    this.waiter = waiter;
  }

  void add(String id, T change, long bytes) {
    if (next.size() == (embeds ? EMBEDDING_BATCH_SIZE : BATCH_SIZE)
        || nextBytes + bytes > BATCH_BYTES
        || next.containsKey(id)) {
      send();
    }
    // Concurrent writes may be reordered, so wait for any earlier write of the same ID.
    while (inFlight.stream().anyMatch(batch -> batch.changes.containsKey(id))) awaitOldest();
    next.put(id, change);
    nextBytes += bytes;
  }

  /** Sends the remaining changes, and waits for all batches. */
  void flush() {
    send();
    while (!inFlight.isEmpty()) awaitOldest();
  }

  /** Returns the batches that have been sent but not passed to the waiter, oldest first. */
  List<Batch<T, R>> inFlight() {
    return List.copyOf(inFlight);
  }

  private void send() {
    if (next.isEmpty()) return;
    while (inFlight.size() >= window.getAsInt() || !pace.hasRoom(nextBytes)) awaitOldest();
    var written = writer.apply(List.copyOf(next.values()));
    inFlight.add(new Batch<>(next, embeds ? written : pace.track(nextBytes, written)));
    next = new LinkedHashMap<>();
    nextBytes = 0;
  }

  private void awaitOldest() {
    waiter.accept(inFlight.remove());
  }
}
