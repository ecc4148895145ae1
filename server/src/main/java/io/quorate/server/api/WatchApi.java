package io.quorate.server.api;

import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Streams changes to keys and documents from this node's local state; see watch.proto. Failures are
 * reported as {@link RequestException}. Thread-safe; never blocks.
 */
public interface WatchApi {
  /** The heap that an event needs in addition to its content. */
  int EVENT_OVERHEAD_BYTES = 400;

  /**
   * Establishes a watch. The caller must close the stream, even if it no longer needs it when the
   * future completes.
   *
   * @param context its deadline and memory reservation apply only until the future completes
   */
  CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context);

  /** Estimates the heap that an event needs, in bytes. */
  static long heapBytes(WatchEvent event) {
    long values = MetadataValueOrder.count(event.getDocument().getMetadata());
    return EVENT_OVERHEAD_BYTES
        + event.getSerializedSize()
        + values * DecodedSizeEstimator.OBJECT_BYTES;
  }

  /** The responses of one watch. A consumer that stops polling holds no responses in memory. */
  interface WatchStream extends AutoCloseable {
    /**
     * Returns the next response, or null if there is none yet. The first response has no events,
     * and an idle stream has a progress mark every second. Call this method only when the consumer
     * can accept a response, and from one thread at a time. It never blocks, because older changes
     * and snapshots are read from disk in the background.
     *
     * @throws RequestException if the watch has failed; the caller must still close it
     */
    @Nullable WatchResponse poll();

    /**
     * Like {@link #poll}, but for a consumer that is short of memory. Returns null, and no progress
     * mark, if the next event is larger than {@code maxBytes} or must be read from disk.
     *
     * @param maxBytes the maximum serialized size of the response's events
     */
    @Nullable WatchResponse pollRecent(int maxBytes);

    /**
     * Undoes the last poll, for a consumer that must wait for memory before it keeps the events.
     */
    void putBack();

    /**
     * Requests a response as soon as all events up to a revision have been returned, and before any
     * later event. Its revision is at least the requested one. Replaces an earlier request. Must
     * not be called during a snapshot.
     */
    void requestProgress(long revision);

    /**
     * Sets the listener that runs when {@link #poll} may have a new result. It is only guaranteed
     * to run after {@code poll} has returned null, so set it first and then poll until the result
     * is null. The listener runs on a shared thread and must only hand the work to another thread.
     */
    void onAvailable(Runnable listener);

    /** Ends the watch. Idempotent, and may be called from any thread. */
    @Override
    void close();
  }
}
