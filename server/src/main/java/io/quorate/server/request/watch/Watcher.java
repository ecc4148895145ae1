package io.quorate.server.request.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One open watch, whose only state is its cursor. Thread-safe; never blocks. */
final class Watcher implements WatchStream {
  /** Slightly less than the promised second, because the dispatcher checks it periodically. */
  private static final long PROGRESS_NANOS = Duration.ofMillis(850).toNanos();

  private static final int UNLIMITED = -1;
  private static final long NONE = Long.MAX_VALUE;

  /** The parts that the watchers of a node share. */
  record Shared(
      String nodeName,
      WatchSource source,
      WatchDispatcher dispatcher,
      PageLoader loader,
      WatchStats stats,
      Duration snapshotPinTime,
      LongSupplier clock) {}

  private final Shared shared;
  private final ClientKey client;
  private final Feed feed;
  private final long generation;
  private final boolean needsLeader;
  private final Runnable onClose;
  private final SnapshotReader snapshot;
  private final AtomicReference<@Nullable RequestException> failure = new AtomicReference<>();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Runnable listener = () -> {};
  private volatile boolean loading;
  private volatile long lastResponseNanos;

  /** The position of the last response or later. Written only while holding the monitor. */
  private volatile WatchCursor cursor;

  /** The position before the last page. */
  @GuardedBy("this")
  private WatchCursor previous;

  @GuardedBy("this")
  private boolean established;

  /** The revision that the consumer has asked this watch to report. */
  @GuardedBy("this")
  private long requested = NONE;

  Watcher(
      Shared shared,
      ClientKey client,
      Feed feed,
      long generation,
      WatchCursor cursor,
      boolean needsLeader,
      Runnable onClose) {
    this.shared = shared;
    this.client = client;
    this.feed = feed;
    this.generation = generation;
    this.cursor = cursor;
    this.previous = cursor;
    this.needsLeader = needsLeader;
    this.onClose = onClose;
    this.lastResponseNanos = shared.clock.getAsLong();
    this.snapshot =
        new SnapshotReader(
            feed.target, () -> shared.source.view(generation), shared.snapshotPinTime);
  }

  long generation() {
    return generation;
  }

  /** Returns whether the watch must end if this node loses contact with the leader. */
  boolean needsLeader() {
    return needsLeader;
  }

  /** Returns whether the watch reads from disk, because it is behind or is sending a snapshot. */
  boolean isCatchingUp() {
    return !feed.covers(cursor);
  }

  @Override
  public @Nullable WatchResponse poll() {
    return next(UNLIMITED);
  }

  @Override
  public @Nullable WatchResponse pollRecent(int maxBytes) {
    return next(maxBytes);
  }

  private synchronized @Nullable WatchResponse next(int maxBytes) {
    // Read the position first. If the watch ends, the position may belong to later watches.
    WatchCursor dispatched = shared.dispatcher.dispatched();
    RequestException error = failure.get();
    if (error != null) {
      throw error;
    }
    if (closed.get() || dispatched == null) {
      return null;
    }
    WatchResponse response;
    if (!established) {
      established = true;
      response = Page.finish(WatchResponse.newBuilder().setNode(shared.nodeName), cursor);
    } else if (cursor.revision() >= requested) {
      response = null;
    } else if (maxBytes == UNLIMITED) {
      response = nextEvents(dispatched);
    } else {
      Page recent = feed.read(cursor, dispatched);
      Page page = recent == null ? null : recent.truncate(maxBytes, feed.target);
      if (page == null) {
        // Without progress marks, the client notices the delay and can move to another node.
        return null;
      }
      response = advance(page);
    }
    long now = shared.clock.getAsLong();
    boolean reached = cursor.revision() >= requested;
    if (reached) {
      requested = NONE;
    }
    if (response == null && (reached || now - lastResponseNanos >= PROGRESS_NANOS)) {
      response = Page.finish(WatchResponse.newBuilder(), cursor);
    }
    if (response != null) {
      lastResponseNanos = now;
      shared.stats.events.add(response.getEventsCount());
    }
    return response;
  }

  private synchronized @Nullable WatchResponse nextEvents(WatchCursor dispatched) {
    while (true) {
      Page recent = feed.read(cursor, dispatched);
      Page page = recent != null ? recent : stored(cursor);
      if (page == null) {
        return null;
      }
      WatchResponse response = advance(page);
      if (recent != null || response != null || cursor.revision() >= requested) {
        return response;
      }
    }
  }

  private synchronized @Nullable WatchResponse advance(Page page) {
    Page taken = page.upTo(requested, cursor);
    if (feed.target.previous() && taken.response() != null) {
      RequestException missing = PreviousValues.findMissing(taken.response()).orElse(null);
      if (missing != null) {
        fail(missing);
        throw missing;
      }
    }
    previous = cursor;
    cursor = taken.end();
    return taken.response();
  }

  @Override
  public synchronized void putBack() {
    cursor = previous;
  }

  @Override
  public synchronized void requestProgress(long revision) {
    requested = revision;
    shared.dispatcher.signalAt(revision, this);
  }

  /** Returns the page after a cursor if it has been read from disk, and otherwise requests it. */
  private @Nullable Page stored(WatchCursor after) {
    if (loading) {
      return null;
    }
    boolean inSnapshot = after.snapshotKey() != null;
    var key = new PageLoader.Key(generation, inSnapshot ? snapshot : feed.target, after);
    Page page = shared.loader.find(key);
    if (page == null) {
      loading = true;
      NodeThreads.whenDone(
          shared.loader.load(
              client, key, () -> inSnapshot ? snapshot.read(after) : readChanges(after)),
          (_, cause) -> {
            if (cause != null) {
              fail(shared.source.toError(cause));
            }
            loading = false;
            signal();
          });
    }
    return page;
  }

  private Page readChanges(WatchCursor after) {
    try (StateView view = shared.source.view(generation)) {
      return ChangeBatch.read(view, after, feed.target::matches).toPage(feed.target);
    }
  }

  @Override
  public void onAvailable(Runnable callback) {
    listener = callback;
  }

  void signal() {
    try {
      listener.run();
    } catch (RejectedExecutionException e) {
      // The consumer's executor has shut down, so nothing will poll or close this watch.
      close();
    } catch (RuntimeException e) {
      // A faulty consumer must not stop the thread that serves all watches.
      fail(shared.source.toError(e));
    }
  }

  /** Does the periodic work of this watch. */
  void tick(long nowNanos) {
    snapshot.releaseIfDue(shared.dispatcher.disksFull());
    if (nowNanos - lastResponseNanos >= PROGRESS_NANOS) {
      signal();
    }
  }

  /** Ends the watch. It counts toward the limits until its consumer closes it. */
  void fail(RequestException error) {
    if (!closed.get() && failure.compareAndSet(null, error)) {
      shared.stats.count(error);
      detach();
      signal();
    }
  }

  private void detach() {
    shared.dispatcher.unsubscribe(feed, this);
    snapshot.close();
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      detach();
      onClose.run();
    }
  }
}
