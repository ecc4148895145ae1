package io.quorate.server.request.watch;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Follows the change log on its own thread, and distributes new changes to the feeds. The thread
 * starts with the first watcher, and is parked while there are none. Only an urgent watcher makes a
 * follower stop applying entries in batches, because that slows down writes. Thread-safe.
 */
final class WatchDispatcher implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration IDLE_WAIT = Duration.ofDays(1);

  /**
   * The position up to which the changes of one copy of the state have been dispatched. It is
   * compared by identity, because new watchers can set the same one during a large operation.
   */
  private static final class Position {
    final long generation;
    final WatchCursor cursor;

    Position(long generation, WatchCursor cursor) {
      this.generation = generation;
      this.cursor = cursor;
    }
  }

  private final WatchSource source;
  private final Consumer<List<Watcher>> onTick;
  private final Runnable onIdle;
  private final FeedNotifier notifier = new FeedNotifier();
  private final CoalescingSignal wakeUp = new CoalescingSignal();
  private final Thread thread = NodeThreads.platform().name("quorate-watch").unstarted(this::run);

  @GuardedBy("this")
  private final FeedIndex feeds;

  private final Set<Watcher> urgentWatchers = ConcurrentHashMap.newKeySet();

  /**
   * The watchers to signal once a revision has been dispatched, even if it has no event for them.
   */
  private final Map<Watcher, Long> awaitedRevisions = new ConcurrentHashMap<>();

  /** Null while there are no watchers. Written under the lock, after the feeds. */
  private volatile @Nullable Position position;

  private volatile boolean closed;
  private volatile boolean disksFull;

  // The wait for the next log entry. Only the dispatcher's thread uses these fields.
  private CompletableFuture<Void> nextEntry = CompletableFuture.completedFuture(null);
  private long nextIndex;
  private boolean nextIsUrgent;

  /**
   * Creates a dispatcher.
   *
   * @param bufferBytes the total size of the recent events that are kept in memory
   * @param onTick receives all watchers ten times per second, if there are any
   * @param onIdle runs after the last watcher has left
   */
  WatchDispatcher(
      WatchSource source, long bufferBytes, Consumer<List<Watcher>> onTick, Runnable onIdle) {
    this.source = source;
    this.feeds = new FeedIndex(bufferBytes);
    this.onTick = onTick;
    this.onIdle = onIdle;
  }

  /**
   * Creates a watcher and adds it to the feed of its target.
   *
   * @param head the position of a recent view of the given generation
   * @param urgent whether a follower must apply each entry at once while the watcher is open
   * @throws RequestException UNAVAILABLE if the node is stopping or the state has been replaced
   */
  synchronized Watcher subscribe(
      WatchTarget target,
      long generation,
      WatchCursor head,
      boolean urgent,
      Function<Feed, Watcher> factory) {
    Position current = position;
    if (closed) {
      throw stopping();
    }
    if (current == null) {
      current = new Position(generation, head);
      position = current;
      wakeUp.signal();
      if (thread.getState() == Thread.State.NEW) {
        thread.start();
      }
    } else if (current.generation != generation) {
      throw WatchSource.replaced();
    }
    Feed feed = feeds.open(target, current.cursor.counter());
    Watcher watcher = factory.apply(feed);
    feed.watchers.add(watcher);
    if (urgent) {
      urgentWatchers.add(watcher);
      wakeUp.signal();
    }
    return watcher;
  }

  synchronized void unsubscribe(Feed feed, Watcher watcher) {
    urgentWatchers.remove(watcher);
    awaitedRevisions.remove(watcher);
    if (feed.watchers.remove(watcher) && feed.watchers.isEmpty()) {
      feeds.remove(feed);
      if (feeds.isEmpty()) {
        position = null;
      }
    }
  }

  void signalAt(long revision, Watcher watcher) {
    awaitedRevisions.put(watcher, revision);
    wakeUp.signal();
  }

  private void signalReached() {
    WatchCursor reached = dispatched();
    awaitedRevisions.forEach((watcher, revision) -> {
      if (reached != null
          && revision <= reached.revision()
          && awaitedRevisions.remove(watcher, revision)) {
        watcher.signal();
      }
    });
  }

  /** Returns the position up to which all changes are in the feeds, or null without watchers. */
  @Nullable WatchCursor dispatched() {
    Position current = position;
    return current == null ? null : current.cursor;
  }

  /** Returns whether the cluster's disks were full at the dispatched position. */
  boolean disksFull() {
    return disksFull;
  }

  synchronized List<Watcher> watchers() {
    return feeds.watchers();
  }

  private void run() {
    Deadline tick = Deadline.after(TICK);
    while (!closed) {
      Position current = position;
      if (current == null) {
        nextEntry.cancel(false);
        notifier.clear();
        onIdle.run();
        wakeUp.await(IDLE_WAIT);
        continue;
      }
      boolean more = false;
      try {
        more = dispatch(current);
      } catch (RuntimeException e) {
        RequestException error = source.toError(e);
        watchers().stream()
            .filter(watcher -> watcher.generation() == current.generation)
            .forEach(watcher -> watcher.fail(error));
      }
      signalReached();
      if (tick.isPast()) {
        onTick.accept(watchers());
        tick = Deadline.after(TICK);
      }
      Deadline next = notifier.notifyDue(tick);
      if (!more) {
        wakeUp.await(next.remaining());
      }
    }
    nextEntry.cancel(false);
  }

  /** Dispatches one batch of changes, and returns whether more are available. */
  private boolean dispatch(Position from) {
    try (StateView view = source.view(from.generation)) {
      disksFull = view.settings().disksFull();
      if (from.cursor.counter() < view.operations() || from.cursor.revision() < view.revision()) {
        WatchCursor end;
        try {
          ChangeBatch batch = ChangeBatch.read(view, from.cursor, _ -> true);
          while (batch.partial() && !closed) {
            var _ = append(from, batch);
            batch = ChangeBatch.read(view, batch.end(), _ -> true);
          }
          end = batch.end();
          notifier.add(append(from, batch));
        } catch (RequestException e) {
          if (e.error().getCode() != ErrorCode.CURSOR_EXPIRED) {
            throw e;
          }
          // The changes were trimmed at once. Each watcher finds out whether it has missed them.
          end = WatchStart.head(view, from.cursor.group());
          skipTo(from, end).forEach(Watcher::signal);
        }
        if (end.counter() < view.operations()) {
          return true;
        }
      }
      awaitEntry(view.applied().index() + 1);
      return false;
    }
  }

  // If the position has changed, all watchers have left and new ones may have set another one.
  private synchronized Collection<Feed> append(Position from, ChangeBatch batch) {
    if (!from.equals(position)) {
      return List.of();
    }
    Collection<Feed> changed = feeds.append(batch);
    if (!batch.partial()) {
      position = new Position(from.generation, batch.end());
    }
    return changed;
  }

  private synchronized List<Watcher> skipTo(Position from, WatchCursor head) {
    if (from.equals(position)) {
      feeds.skipTo(head.counter());
      position = new Position(from.generation, head);
    }
    return feeds.watchers();
  }

  private void awaitEntry(long index) {
    boolean urgent = !urgentWatchers.isEmpty();
    if (nextEntry.isDone() || nextIndex != index || nextIsUrgent != urgent) {
      nextEntry.cancel(false);
      nextIndex = index;
      nextIsUrgent = urgent;
      nextEntry =
          urgent ? source.state().awaitApplied(index) : source.state().observeApplied(index);
      // A failure means that the state is no longer served, which the next tick detects.
      NodeThreads.watch(nextEntry.thenRun(wakeUp::signal));
    }
  }

  private static RequestException stopping() {
    return RequestException.unavailable(
        "this node is stopping or restarting; resume the watch on another node");
  }

  /** Ends all watches with UNAVAILABLE, and rejects new ones. */
  @Override
  public void close() {
    closed = true;
    watchers().forEach(watcher -> watcher.fail(stopping()));
    wakeUp.signal();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
