package io.quorate.server.request.watch;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import com.google.common.collect.TreeMultiset;
import com.google.protobuf.ByteString;
import io.quorate.server.request.watch.WatchTarget.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Routes changes to the feeds whose targets they match, and limits the total size of the feeds. The
 * cost of a change depends on the number of distinct prefix lengths, and on the number of ranges
 * whose common prefix its key has. Not thread-safe.
 */
final class FeedIndex {
  /** The most events that a large operation adds to one feed, so that it evicts no others. */
  private static final int MAX_LARGE_MATCHES = 512;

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

  /** The matching changes that have no events yet, because their operation has not ended. */
  private final Map<Feed, List<Mutation>> matches = new HashMap<>();

  /** The feeds that skip the current large operation. Their watchers read it from the disk. */
  private final Set<Feed> skipping = new HashSet<>();

  private boolean inLargeOperation;
  private long matchedBytes;

  FeedIndex(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the feed of a target. A new feed receives the changes after the given counter. */
  Feed open(WatchTarget target, long counter) {
    boolean missedChanges = inLargeOperation && !feeds.containsKey(target);
    Feed feed = feeds.computeIfAbsent(target, _ -> new Feed(target, counter));
    if (missedChanges) {
      skipping.add(feed);
    }
    Route route = Route.of(target);
    if (routes.put(route, feed) && route.kind == Kind.RANGE) {
      prefixLengths.add(route.name.size());
    }
    return feed;
  }

  void remove(Feed feed) {
    feeds.remove(feed.target, feed);
    skipping.remove(feed);
    Route route = Route.of(feed.target);
    if (routes.remove(route, feed) && route.kind == Kind.RANGE) {
      prefixLengths.remove(route.name.size());
    }
    if (feeds.isEmpty()) {
      appended.clear();
      bytes = 0;
      endOperation();
    }
  }

  boolean isEmpty() {
    return feeds.isEmpty();
  }

  List<Watcher> watchers() {
    return feeds.values().stream().flatMap(feed -> feed.watchers.stream()).toList();
  }

  /**
   * Adds the events of a batch to the feeds, and returns the feeds that have new events. The events
   * of a partial batch are added once its operation has ended.
   */
  Collection<Feed> append(ChangeBatch batch) {
    inLargeOperation |= batch.partial();
    for (Mutation mutation : batch.mutations()) {
      if (!mutation.isKey()) {
        match(Kind.COLLECTION, mutation.collection(), mutation);
        continue;
      }
      ByteString key = mutation.key();
      match(Kind.KEY, key, mutation);
      for (int length : prefixLengths.elementSet()) {
        if (length > key.size()) {
          break;
        }
        match(Kind.RANGE, key.substring(0, length), mutation);
      }
    }
    if (batch.partial()) {
      return List.of();
    }
    matches.forEach(this::append);
    skipping.forEach(feed -> feed.trim(batch.end().counter()));
    var changed = List.copyOf(Sets.union(matches.keySet(), skipping));
    endOperation();
    return changed;
  }

  private void endOperation() {
    matches.clear();
    skipping.clear();
    inLargeOperation = false;
    matchedBytes = 0;
  }

  private void match(Kind kind, ByteString name, Mutation mutation) {
    for (Feed feed : routes.get(new Route(kind, name))) {
      if (feed.target.matches(mutation)) {
        add(feed, mutation);
      }
    }
  }

  private void add(Feed feed, Mutation mutation) {
    if (skipping.contains(feed)) {
      return;
    }
    List<Mutation> matching = matches.computeIfAbsent(feed, _ -> new ArrayList<>());
    matching.add(mutation);
    matchedBytes += mutation.heapBytes();
    if (inLargeOperation && (matching.size() > MAX_LARGE_MATCHES || matchedBytes > maxBytes / 2)) {
      matching.forEach(dropped -> matchedBytes -= dropped.heapBytes());
      matches.remove(feed);
      skipping.add(feed);
    }
  }

  private void append(Feed feed, List<Mutation> matching) {
    List<Event> events = Mutation.toEvents(matching, false, feed.target);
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
    endOperation();
    feeds.values().forEach(feed -> feed.trim(counter));
  }
}
