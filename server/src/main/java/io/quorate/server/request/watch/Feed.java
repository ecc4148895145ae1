package io.quorate.server.request.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The recent events of one target, which all of its watchers share. Thread-safe. */
final class Feed {
  private static final int MAX_CACHED_PAGES = 16;

  final WatchTarget target;
  final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();

  /** The time before which {@link FeedNotifier}, its only user, does not notify the watchers. */
  Deadline pausedUntil = Deadline.after(Duration.ZERO);

  /** The events by counter. They are all that match the target after {@link #floor}. */
  @GuardedBy("this")
  private final NavigableMap<Long, Event> events = new TreeMap<>();

  /** The pages built since the events last changed, by the counter of their first event. */
  @GuardedBy("this")
  private final Map<Long, Page> pages = new HashMap<>();

  @GuardedBy("this")
  private long floor;

  /** Creates a feed that will receive all matching changes after the given counter. */
  Feed(WatchTarget target, long floor) {
    this.target = target;
    this.floor = floor;
  }

  synchronized void append(List<Event> added) {
    for (Event event : added) {
      events.put(event.cursor().counter(), event);
    }
    pages.clear();
  }

  /** Drops the events up to and including the given counter. */
  synchronized void trim(long counter) {
    events.headMap(counter, true).clear();
    pages.clear();
    floor = Math.max(floor, counter);
  }

  synchronized boolean covers(WatchCursor cursor) {
    return cursor.snapshotKey() == null && cursor.counter() >= floor;
  }

  /**
   * Returns the page after a cursor, or null if the feed does not reach back to it.
   *
   * @param dispatched a position up to which all changes were dispatched before this call
   */
  synchronized @Nullable Page read(WatchCursor after, WatchCursor dispatched) {
    if (!covers(after)) {
      return null;
    }
    Long first = events.higherKey(after.counter());
    if (first == null) {
      return Page.skipTo(dispatched.isAfter(after) ? dispatched : after);
    }
    Page page = pages.get(first);
    if (page == null) {
      page =
          Page.of(
              events.tailMap(first, true).values(), events.lastEntry().getValue().cursor(), target);
      if (pages.size() >= MAX_CACHED_PAGES) {
        pages.clear();
      }
      pages.put(first, page);
    }
    return page;
  }
}
