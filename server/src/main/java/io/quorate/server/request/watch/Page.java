package io.quorate.server.request.watch;

import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One step of a watch. Pages are immutable, and watchers at the same position share them.
 *
 * @param response the response to send, or null if the step only passes changes that do not match
 * @param end the watch's position after the step
 */
record Page(@Nullable WatchResponse response, WatchCursor end, int heapBytes) {
  /** The size after which a page takes no more events, in terms of {@link Event#heapBytes}. */
  static final int MAX_BYTES = 256 << 10;

  private static final int OVERHEAD_BYTES = 256;

  static Page skipTo(WatchCursor end) {
    return new Page(null, end, OVERHEAD_BYTES);
  }

  /**
   * Returns a page with as many of the events as fit, and at least one if there are any.
   *
   * @param end the position that the watch reaches if all events fit
   */
  static Page of(Iterable<Event> events, WatchCursor end, WatchTarget target) {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    WatchCursor last = end;
    int bytes = OVERHEAD_BYTES;
    boolean mayEnd = false;
    for (Event event : events) {
      if (bytes >= MAX_BYTES && mayEnd) {
        return new Page(finish(response, last), last, bytes);
      }
      response.addEvents(event.message());
      bytes += event.heapBytes();
      last = event.cursor();
      mayEnd = target.mayEndPage(event.message());
    }
    return response.getEventsCount() == 0
        ? skipTo(end)
        : new Page(finish(response, end), end, bytes);
  }

  static Page snapshotComplete(WatchCursor end) {
    return new Page(
        finish(WatchResponse.newBuilder().setSnapshotComplete(true), end), end, OVERHEAD_BYTES);
  }

  /** Returns a page with the events that fit in the serialized size, or null if none does. */
  @Nullable Page truncate(int maxBytes, WatchTarget target) {
    if (response == null || heapBytes <= maxBytes) {
      return this;
    }
    WatchResponse.Builder part = WatchResponse.newBuilder();
    int bytes = 0;
    for (WatchEvent event : response.getEventsList()) {
      bytes += event.getSerializedSize();
      if (bytes > maxBytes) {
        break;
      }
      part.addEvents(event);
    }
    for (int i = part.getEventsCount() - 1; i >= 0 && !target.mayEndPage(part.getEvents(i)); i--) {
      part.removeEvents(i);
    }
    if (part.getEventsCount() == 0) {
      return null;
    }
    WatchCursor last = WatchCursor.decode(part.getEventsList().getLast().getCursor());
    return new Page(finish(part, last), last, heapBytes);
  }

  /** Returns this page, which follows a cursor, without the events after a revision. */
  Page upTo(long revision, WatchCursor after) {
    if (response == null || end.revision() < revision) {
      return this;
    }
    List<WatchEvent> events =
        response.getEventsList().stream()
            .takeWhile(event -> event.getRevision() <= revision)
            .toList();
    WatchCursor last =
        (events.isEmpty() ? after : WatchCursor.decode(events.getLast().getCursor()))
            .withRevision(revision);
    return new Page(finish(WatchResponse.newBuilder().addAllEvents(events), last), last, heapBytes);
  }

  /**
   * Sets the position of a response and builds it. The revision is 0 during a snapshot, because the
   * client does not yet have the complete state of any revision.
   */
  static WatchResponse finish(WatchResponse.Builder response, WatchCursor cursor) {
    long revision = cursor.snapshotKey() == null ? cursor.revision() : 0;
    return response.setCursor(cursor.encode()).setRevision(revision).build();
  }
}
