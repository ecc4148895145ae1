package io.quorate.server.request.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.document.DocumentScan;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the snapshot of one watch, in key order. Thread-safe.
 *
 * <p>The pages normally come from one view of the state. If that view is newer than the cursor,
 * because the watch was resumed or an earlier view was released, the reader first sends the changes
 * to the keys that the client already has. In both cases, the events add up to the state of a
 * single revision when the snapshot is complete.
 */
final class SnapshotReader {
  private static final int KEYS_PER_PAGE = 400;
  private static final Bytes LOWEST_SUFFIX = Bytes.wrap(new byte[1]);

  private final WatchTarget target;
  private final Supplier<StateView> views;
  private final Duration pinTime;

  /** The view that is kept between two pages. A running read takes it out of this field. */
  @GuardedBy("this")
  private @Nullable Pin pin;

  @GuardedBy("this")
  private boolean closed;

  private record Pin(StateView view, Deadline expiry) {}

  /**
   * Creates a reader.
   *
   * @param pinTime how long a view may be kept, since it prevents the removal of old data
   */
  SnapshotReader(WatchTarget target, Supplier<StateView> views, Duration pinTime) {
    this.target = target;
    this.views = views;
    this.pinTime = pinTime;
  }

  /** Reads the page after a cursor that has a snapshot key. Blocks. */
  Page read(WatchCursor cursor) {
    Pin current = take();
    if (current == null) {
      current = new Pin(views.get(), Deadline.after(pinTime));
    }
    boolean kept = false;
    try {
      Page page = read(current.view, cursor);
      kept = page.end().snapshotKey() != null && keep(current);
      return page;
    } finally {
      if (!kept) {
        current.view.close();
      }
    }
  }

  private synchronized @Nullable Pin take() {
    Pin taken = pin;
    pin = null;
    return taken;
  }

  private synchronized boolean keep(Pin used) {
    if (closed || pin != null || used.expiry.isPast()) {
      return false;
    }
    pin = used;
    return true;
  }

  /** Releases the view if it has expired, or if full disks need the space of the old data. */
  synchronized void releaseIfDue(boolean disksFull) {
    if (pin != null && (closed || disksFull || pin.expiry.isPast())) {
      pin.view.close();
      pin = null;
    }
  }

  synchronized void close() {
    closed = true;
    releaseIfDue(false);
  }

  private Page read(StateView view, WatchCursor cursor) {
    Bytes sent = Objects.requireNonNull(cursor.snapshotKey());
    if (!sent.isEmpty() && cursor.counter() < view.operations()) {
      return ChangeBatch.read(
              view,
              cursor,
              change -> target.matches(change) && Bytes.copyOf(change.key()).compareTo(sent) <= 0)
          .toPage(target);
    }
    WatchCursor head = WatchStart.head(view, cursor.group());
    Bytes from = sent.isEmpty() ? sent : sent.concat(LOWEST_SUFFIX);
    List<Event> events =
        target.kind() == WatchTarget.Kind.COLLECTION
            ? documents(view, from, head)
            : keys(view, from, head);
    return events.isEmpty()
        ? Page.snapshotComplete(head)
        : Page.of(events, events.getLast().cursor(), target);
  }

  private List<Event> keys(StateView view, Bytes from, WatchCursor head) {
    Bytes start = from.isEmpty() ? Bytes.copyOf(target.name()) : from;
    Bytes end = Bytes.copyOf(target.end());
    if (start.equals(end) && !end.isEmpty()) {
      return List.of();
    }
    var events = new ArrayList<Event>();
    for (KeyValue record :
        view.scan(start, end, KEYS_PER_PAGE, Page.MAX_BYTES / 2, target.keysOnly()).records()) {
      var wire = record.toProto();
      events.add(
          Event.of(head.withSnapshotKey(record.key()), event(wire.getRevision()).setKv(wire)));
    }
    return List.copyOf(events);
  }

  private List<Event> documents(StateView view, Bytes from, WatchCursor head) {
    return view.read(state -> {
      var events = new ArrayList<Event>();
      int[] bytes = {0};
      DocumentScan.visit(
          state,
          target.name().toStringUtf8(),
          from,
          target.keysOnly(),
          document -> {
            events.add(event(document, head));
            bytes[0] += events.getLast().heapBytes();
            return bytes[0] < Page.MAX_BYTES;
          });
      return events;
    });
  }

  private static Event event(Document document, WatchCursor head) {
    return Event.of(
        head.withSnapshotKey(Bytes.utf8(document.getId())),
        event(document.getRevision()).setDocument(document));
  }

  /** Starts a snapshot event, which is a transaction of its own. */
  private static WatchEvent.Builder event(long revision) {
    return WatchEvent.newBuilder()
        .setSnapshot(true)
        .setRevision(revision)
        .setLastInTransaction(true);
  }
}
