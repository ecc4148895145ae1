package io.quorate.server.request.watch;

import com.google.common.collect.Multiset;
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
 * cost of a change depends on the number of distinct prefix lengths, not on the number of feeds.
 * Not thread-safe.
 */
final class FeedIndex {
  /** The events that one batch added to one feed. */
  private record Appended(Feed feed, long lastCounter, long bytes) {}

  private final long maxBytes;
  private final Map<WatchTarget, Feed> feeds = new HashMap<>();
  private final Multiset<Integer> prefixLengths = TreeMultiset.create();
  private final Deque<Appended> appended = new ArrayDeque<>();
  private long bytes;

  FeedIndex(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the feed of a target. A new feed receives the changes after the given counter. */
  Feed open(WatchTarget target, long counter) {
    if (!feeds.containsKey(target) && target.kind() == Kind.PREFIX) {
      prefixLengths.add(target.name().size());
    }
    return feeds.computeIfAbsent(target, _ -> new Feed(target, counter));
  }

  void remove(Feed feed) {
    if (feeds.remove(feed.target, feed) && feed.target.kind() == Kind.PREFIX) {
      prefixLengths.remove(feed.target.name().size());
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
        match(Kind.PREFIX, key.substring(0, length), mutation, matches);
      }
    }
    matches.forEach(this::append);
    return matches.keySet();
  }

  private void match(
      Kind kind, ByteString name, Mutation mutation, Map<Feed, List<Mutation>> matches) {
    for (boolean keysOnly : new boolean[] {false, true}) {
      Feed feed = feeds.get(new WatchTarget(kind, name, keysOnly));
      if (feed != null) {
        matches.computeIfAbsent(feed, _ -> new ArrayList<>()).add(mutation);
      }
    }
  }

  private void append(Feed feed, List<Mutation> matching) {
    List<Event> events = Mutation.toEvents(matching, feed.target.keysOnly());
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
