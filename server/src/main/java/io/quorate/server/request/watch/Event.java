package io.quorate.server.request.watch;

import io.quorate.proto.v1.WatchEvent;
import io.quorate.server.api.WatchApi;

/**
 * An event that is ready to be sent.
 *
 * @param cursor the position after the event
 * @param heapBytes an estimate of the memory that the event needs
 */
record Event(WatchCursor cursor, WatchEvent message, int heapBytes) {
  static Event of(WatchCursor cursor, WatchEvent.Builder event) {
    WatchEvent message = event.setCursor(cursor.encode()).build();
    return new Event(cursor, message, Math.toIntExact(WatchApi.heapBytes(message)));
  }
}
