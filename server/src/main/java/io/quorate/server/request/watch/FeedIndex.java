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
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Routes changes to the feeds whose targets they match, and limits the total size of the feeds. Not
 * thread-safe.
 *
 * <p>A range is found by the common prefix of its keys, which at most 256 disjoint ranges can
 * share. Any number of overlapping ones can contain a key, so a batch has a budget of events. The
 * feeds that exceed it only skip the batch, and their watchers read it from the change log, where
 * clients take turns.
 */
final class FeedIndex {
  /** The most changes that a large operation adds to one route, so that it evicts no others. */
  private static final int MAX_LARGE_MATCHES = 512;

  // The budget of a batch is the sum of these, in changes that are compared with a matching feed.
  private static final int EVENTS_PER_BATCH = 1_000;
  private static final int EVENTS_PER_CHANGE = 50;

  /** The events that one batch added to one feed. */
  private record Appended(Feed feed, long lastCounter, long bytes) {}

  /** The name under which changes find a feed. For a range, it is a common prefix of its keys. */
  private record Route(Kind kind, ByteString name) {
    /** Limits the lookups for one change, which needs one for each length of a prefix. */
    private static final int MAX_PREFIX_BYTES = 256;

    static Route of(WatchTarget target) {
      if (target.kind() != Kind.RANGE) {
        return new Route(target.kind(), target.name());
      }
      ByteString prefix = target.commonPrefix();
      return new Route(Kind.RANGE, prefix.substring(0, Math.min(prefix.size(), MAX_PREFIX_BYTES)));
    }
  }

  private final long maxBytes;
  private final Map<WatchTarget, Feed> feeds = new HashMap<>();
  private final SetMultimap<Route, Feed> routes = HashMultimap.create();
  private final Multiset<Integer> prefixLengths = TreeMultiset.create();
  private final Deque<Appended> appended = new ArrayDeque<>();
  private long bytes;

  /** The matching changes that have no events yet, because their operation has not ended. */
  private final Map<Route, List<Mutation>> matches = new HashMap<>();

  /** The routes that skip the current large operation. Their watchers read it from the disk. */
  private final Set<Route> skipping = new HashSet<>();

  private boolean inLargeOperation;
  private long matchedBytes;

  FeedIndex(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the feed of a target. A new feed receives the changes after the given counter. */
  Feed open(WatchTarget target, long counter) {
    Feed feed = feeds.computeIfAbsent(target, _ -> new Feed(target, counter));
    Route route = Route.of(target);
    if (inLargeOperation && !routes.containsKey(route)) {
      skipping.add(route);
    }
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
    if (!routes.containsKey(route)) {
      discardMatches(route);
      skipping.remove(route);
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
    var changed = new ArrayList<Feed>();
    if (batch.partial()) {
      return changed;
    }
    long budget = EVENTS_PER_BATCH + (long) EVENTS_PER_CHANGE * batch.mutations().size();
    var leastCrowdedFirst = new ArrayList<>(matches.entrySet());
    leastCrowdedFirst.sort(Comparator.comparingInt(entry -> routes.get(entry.getKey()).size()));
    for (var route : leastCrowdedFirst) {
      List<Mutation> candidates = route.getValue();
      for (Feed feed : matching(routes.get(route.getKey()), candidates)) {
        changed.add(feed);
        budget -= candidates.size();
        if (budget >= 0) {
          append(feed, candidates.stream().filter(feed.target::matches).toList());
        } else {
          feed.trim(candidates.getLast().cursor().counter());
        }
      }
    }
    for (Route route : skipping) {
      routes.get(route).forEach(feed -> feed.trim(batch.end().counter()));
      changed.addAll(routes.get(route));
    }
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
    var route = new Route(kind, name);
    if (!routes.containsKey(route) || skipping.contains(route)) {
      return;
    }
    List<Mutation> matching = matches.computeIfAbsent(route, _ -> new ArrayList<>());
    matching.add(mutation);
    matchedBytes += mutation.heapBytes();
    if (inLargeOperation && (matching.size() > MAX_LARGE_MATCHES || matchedBytes > maxBytes / 2)) {
      discardMatches(route);
      skipping.add(route);
    }
  }

  private void discardMatches(Route route) {
    List<Mutation> discarded = matches.remove(route);
    if (discarded != null) {
      matchedBytes -= discarded.stream().mapToLong(Mutation::heapBytes).sum();
    }
  }

  /** Returns the feeds of a route that match any of its mutations, with one search for each. */
  private static List<Feed> matching(Set<Feed> route, List<Mutation> candidates) {
    var byKey = new TreeMap<ByteString, Mutation>(ByteString.unsignedLexicographicalComparator());
    Predicate<Feed> matchesLater =
        feed -> {
          if (byKey.isEmpty()) {
            candidates.forEach(mutation -> byKey.put(mutation.key(), mutation));
          }
          var lowest = byKey.ceilingEntry(feed.target.name());
          return lowest != null && feed.target.matches(lowest.getValue());
        };
    return route.stream()
        .filter(feed -> feed.target.matches(candidates.getFirst()) || matchesLater.test(feed))
        .toList();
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
