package io.quorate.client.internal;

import io.quorate.client.QuorateException;
import io.quorate.client.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the responses of a watch between the event loop and the consumer, and tracks the position
 * of the last delivered event. Events are decoded on the consumer's thread. Thread-safe.
 */
final class WatchBuffer {
  /** The amount of undelivered data at which the client stops requesting responses. */
  private static final int MAX_BYTES = 1 << 20;

  private final boolean progress;
  private final Runnable onSpace;
  private final ArrayDeque<WatchResponse> responses = new ArrayDeque<>();
  private long bytes;

  /** The number of events of the first response that have been decoded. */
  private int decoded;

  private @Nullable WatchEvent next;
  private String cursor = "";
  private @Nullable QuorateException failure;
  private boolean closed;

  /**
   * Creates an empty buffer.
   *
   * @param progress whether progress marks become events
   * @param onSpace called, with the lock held, when a full buffer has space again
   */
  WatchBuffer(boolean progress, Runnable onSpace) {
    this.progress = progress;
    this.onSpace = onSpace;
  }

  /** Appends a response, and returns whether there is space for another. */
  synchronized boolean add(WatchResponse response) {
    if (closed) {
      return false;
    }
    if (cursor.isEmpty()) {
      // The first response has no events, and reports where the watch starts.
      cursor = response.getCursor();
    }
    responses.addLast(response);
    bytes += response.getSerializedSize();
    notifyAll();
    return bytes < MAX_BYTES;
  }

  /** Records the error that the consumer receives after the buffered events. */
  synchronized void fail(QuorateException error) {
    failure = error;
    notifyAll();
  }

  synchronized void close() {
    closed = true;
    responses.clear();
    next = null;
    notifyAll();
  }

  synchronized boolean isClosed() {
    return closed;
  }

  synchronized String cursor() {
    return cursor;
  }

  /**
   * Returns the next event without consuming it, or null if there is none yet or the buffer is
   * closed.
   *
   * @throws QuorateException if the watch has failed and no events remain
   */
  synchronized @Nullable WatchEvent peek() {
    while (next == null && !responses.isEmpty()) {
      next = decodeNext(responses.getFirst());
    }
    if (next == null && failure != null && !closed) {
      throw failure;
    }
    return next;
  }

  /** Like {@link #peek}, but waits up to the given time for an event. */
  synchronized @Nullable WatchEvent await(long nanos) throws InterruptedException {
    var start = System.nanoTime();
    while (true) {
      var event = peek();
      var remaining = nanos - (System.nanoTime() - start);
      if (event != null || closed || remaining <= 0) {
        return event;
      }
      TimeUnit.NANOSECONDS.timedWait(this, remaining);
    }
  }

  /** Consumes the event that {@link #peek} returned, and moves the cursor past it. */
  synchronized void markDelivered(WatchEvent event) {
    next = null;
    cursor = event.cursor();
  }

  /** Returns the response's next event. After the last one, removes the response. */
  private @Nullable WatchEvent decodeNext(WatchResponse response) {
    if (decoded < response.getEventsCount()) {
      return decode(response.getEvents(decoded++));
    }
    responses.removeFirst();
    decoded = 0;
    var wasFull = bytes >= MAX_BYTES;
    bytes -= response.getSerializedSize();
    if (wasFull && bytes < MAX_BYTES) {
      onSpace.run();
    }
    if (response.getSnapshotComplete()) {
      return marker(WatchEvent.Type.SNAPSHOT_COMPLETE, response);
    }
    if (progress && response.getEventsCount() == 0) {
      return marker(WatchEvent.Type.PROGRESS, response);
    }
    cursor = response.getCursor();
    return null;
  }

  /** Decodes an event, or returns null for a type that this version of the client does not know. */
  private static @Nullable WatchEvent decode(io.quorate.proto.v1.WatchEvent event) {
    if (event.getType() == io.quorate.proto.v1.WatchEvent.Type.UNRECOGNIZED) {
      return null;
    }
    return new Results.WatchEvent(
        WatchEvent.Type.valueOf(event.getType().name()),
        event.hasKv() ? Optional.of(ProtoDecoder.keyValue(event.getKv())) : Optional.empty(),
        event.hasPrevious()
            ? Optional.of(ProtoDecoder.keyValue(event.getPrevious()))
            : Optional.empty(),
        event.hasDocument()
            ? Optional.of(DocumentCodec.document(event.getDocument()))
            : Optional.empty(),
        event.getRevision(),
        event.getLastInTransaction(),
        event.getSnapshot(),
        event.getCursor());
  }

  private static WatchEvent marker(WatchEvent.Type type, WatchResponse response) {
    return new Results.WatchEvent(
        type,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        response.getRevision(),
        false,
        false,
        response.getCursor());
  }
}
