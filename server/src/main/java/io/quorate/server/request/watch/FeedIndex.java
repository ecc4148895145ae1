package io.quorate.server.request.watch;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultiset;
import com.google.protobuf.ByteString;
import io.quorate.server.request.watch.WatchTarget.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Routes changes to the feeds whose targets they match, and limits the total size of the feeds. The
 * cost of a change depends on the number of distinct prefix lengths, and on the number of ranges
 * whose common prefix its key has. Not thread-safe.
 */
final class FeedIndex {
  /** The events that one batch added to one feed. */
  private record Appended(Feed feed, long lastCounter, long bytes) {}

  /** The name under which changes find a feed. For a range, it is the common prefix of its keys. */
  private record Route(Kind kind, ByteString name) {
    static Route of(WatchTarget target) {
      return new Route(
          target.kind(), target.kind() == Kind.RANGE ? target.commonPrefix() : target.name());
    }
  }

  private final long maxBytes;
  private final Map<WatchTarget, Feed> feeds = new HashMap<>();
  private final SetMultimap<Route, Feed> routes = HashMultimap.create();
  private final Multiset<Integer> prefixLengths = TreeMultiset.create();
  private final Deque<Appended> appended = new ArrayDeque<>();
  private long bytes;

  FeedIndex(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the feed of a target. A new feed receives the changes after the given counter. */
  Feed open(WatchTarget target, long counter) {
    Feed feed = feeds.computeIfAbsent(target, _ -> new Feed(target, counter));
    Route route = Route.of(target);
    if (routes.put(route, feed) && route.kind == Kind.RANGE) {
      prefixLengths.add(route.name.size());
    }
    return feed;
  }

  void remove(Feed feed) {
    feeds.remove(feed.target, feed);
    Route route = Route.of(feed.target);
    if (routes.remove(route, feed) && route.kind == Kind.RANGE) {
      prefixLengths.remove(route.name.size());
    }
    if (feeds.isEmpty()) {
      appended.clear();
      bytes = 0;
    }
  }

  boolean isEmpty() {
    return feeds.isEmpty();
  }

  List<Watcher> watchers() {
    return feeds.values().stream().flatMap(feed -> feed.watchers.stream()).toList();
  }

  /** Adds the events of a batch to the feeds, and returns the feeds that have new events. */
  Collection<Feed> append(ChangeBatch batch) {
    Map<Feed, List<Mutation>> matches = new HashMap<>();
    for (Mutation mutation : batch.mutations()) {
      if (!mutation.isKey()) {
        match(Kind.COLLECTION, mutation.collection(), mutation, matches);
        continue;
      }
      ByteString key = mutation.key();
      match(Kind.KEY, key, mutation, matches);
      for (int length : prefixLengths.elementSet()) {
        if (length > key.size()) {
          break;
        }
        match(Kind.RANGE, key.substring(0, length), mutation, matches);
      }
    }
    matches.forEach(this::append);
    return matches.keySet();
  }

  private void match(
      Kind kind, ByteString name, Mutation mutation, Map<Feed, List<Mutation>> matches) {
    for (Feed feed : routes.get(new Route(kind, name))) {
      if (feed.target.matches(mutation)) {
        matches.computeIfAbsent(feed, _ -> new ArrayList<>()).add(mutation);
      }
    }
  }

  private void append(Feed feed, List<Mutation> matching) {
    List<Event> events = Mutation.toEvents(matching, feed.target);
    feed.append(events);
    long added = events.stream().mapToLong(Event::heapBytes).sum();
    appended.add(new Appended(feed, events.getLast().cursor().counter(), added));
    bytes += added;
    while (bytes > maxBytes) {
      Appended oldest = appended.removeFirst();
      oldest.feed.trim(oldest.lastCounter);
      bytes -= oldest.bytes;
    }
  }

  /** Makes all feeds start after the given counter. */
  void skipTo(long counter) {
    feeds.values().forEach(feed -> feed.trim(counter));
  }
}
