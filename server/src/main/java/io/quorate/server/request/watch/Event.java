package io.quorate.server.request.watch;

import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.WatchEvent;

/**
 * An event that is ready to be sent.
 *
 * @param cursor the position after the event
 * @param heapBytes an estimate of the memory that the event needs
 */
record Event(WatchCursor cursor, WatchEvent message, int heapBytes) {
  private static final int OVERHEAD_BYTES = 400;

  static Event of(WatchCursor cursor, WatchEvent.Builder event) {
    WatchEvent message = event.setCursor(cursor.encode()).build();
    long values = MetadataValueOrder.count(message.getDocument().getMetadata());
    long bytes =
        OVERHEAD_BYTES + message.getSerializedSize() + values * DecodedSizeEstimator.OBJECT_BYTES;
    return new Event(cursor, message, Math.toIntExact(bytes));
  }
}
