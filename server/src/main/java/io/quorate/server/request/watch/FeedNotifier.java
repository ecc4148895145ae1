package io.quorate.server.request.watch;

import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Notifies the watchers of feeds that have new events. Only the dispatcher's thread uses it.
 *
 * <p>A message to a watcher costs far more than another event in that message. After it has
 * notified a feed's watchers, the notifier therefore pauses that feed for about as long as their
 * messages take, and the events that arrive meanwhile share one message. This also keeps a large
 * fan-out from taking all CPU time from writes. A change to a quiet feed is never delayed.
 */
final class FeedNotifier {
  private static final long PAUSE_NANOS_PER_WATCHER = 15_000;

  /** The number of watchers beyond which the pause no longer grows, which limits it to 30 ms. */
  private static final int MAX_WATCHERS = 2_000;

  private final Set<Feed> pending = new HashSet<>();

  void add(Collection<Feed> changed) {
    pending.addAll(changed);
  }

  /** Notifies the feeds that are not paused, and returns when to call this method again. */
  Deadline notifyDue(Deadline latest) {
    Deadline next = latest;
    for (var feeds = pending.iterator(); feeds.hasNext(); ) {
      Feed feed = feeds.next();
      if (feed.pausedUntil.isPast()) {
        feeds.remove();
        int watchers = Math.min(feed.watchers.size(), MAX_WATCHERS);
        feed.pausedUntil = Deadline.after(Duration.ofNanos(PAUSE_NANOS_PER_WATCHER * watchers));
        feed.watchers.forEach(Watcher::signal);
      } else {
        next = next.orEarlier(feed.pausedUntil);
      }
    }
    return next;
  }

  void clear() {
    pending.clear();
  }
}
