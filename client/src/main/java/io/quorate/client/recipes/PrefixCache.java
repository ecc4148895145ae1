package io.quorate.client.recipes;

import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.KeyValue;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WatchEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an in-memory copy of the keys under a prefix. Thread-safe.
 *
 * <p>The cache is empty until it has loaded. From then on, it holds a state that the prefix had
 * between two transactions, even during an outage or after it has stopped. After an expired cursor
 * or a rollback, it loads the prefix again, replaces its contents atomically, and reports the
 * differences. The {@link KeyValue#ttl} of a cached record does not count down.
 */
public final class PrefixCache extends Recipe {
  /** A connected watch has an event every second. */
  private static final long STALE_NANOS = Duration.ofSeconds(3).toNanos();

  /** Describes a change to one key. Immutable. */
  public interface Change {
    /** Returns the key. */
    Bytes key();

    /** Returns the previous record; empty if the key was created. */
    Optional<KeyValue> before();

    /** Returns the new record; empty if the key was deleted or has expired. */
    Optional<KeyValue> after();
  }

  private record KeyChange(Bytes key, Optional<KeyValue> before, Optional<KeyValue> after)
      implements Change {}

  /**
   * Receives the changes of a cache in order, on the cache's thread. The cache is not updated while
   * a listener runs. If a listener throws an exception, it is logged and the calls continue.
   */
  @FunctionalInterface
  public interface Listener {
    /**
     * Handles a change, after the cache has applied its whole transaction or reload. The initial
     * keys arrive as creations. A key that was deleted and created again arrives as two changes,
     * even if the cache only learns of that by reloading.
     */
    void onChange(Change change);

    /** Handles a change of {@link PrefixCache#isCurrent}, unless the cache has been closed. */
    default void onCurrentChanged(boolean current) {}
  }

  /** A revision that includes every write that had completed at a {@link System#nanoTime}. */
  private record Barrier(long revision, long nanos) {}

  private final WatchBuilder watches;
  private final List<Listener> listeners;

  // Written only by the recipe's thread, with the lock held.
  private NavigableMap<Bytes, KeyValue> records = new TreeMap<>();
  private boolean following;
  private long caughtUpNanos;

  // Only the recipe's thread uses these fields.
  private @Nullable Barrier barrier;
  private boolean reportedCurrent;

  private PrefixCache(QuorateClient client, String prefix, List<Listener> listeners) {
    super(client, "cache of " + prefix);
    // At a weaker level, a node that is cut off could make the cache appear current.
    var kv = client.kv().withConsistency(Consistency.LINEARIZABLE);
    this.watches = kv.watchPrefix(prefix).withProgress();
    this.listeners = listeners;
  }

  /**
   * Starts loading a prefix in the background.
   *
   * @param prefix the prefix, on which the client needs the read permission; empty for all keys
   * @param listeners the listeners, which may be called before this method returns
   * @return the cache, which the caller must close
   * @throws IllegalStateException if the client is closed
   */
  public static PrefixCache start(QuorateClient client, String prefix, Listener... listeners) {
    return launch(new PrefixCache(client, prefix, List.of(listeners)));
  }

  /** {@return the cached record of a key, if any} The key includes the prefix. */
  public Optional<KeyValue> get(String key) {
    synchronized (lock) {
      return Optional.ofNullable(records.get(Bytes.utf8(key)));
    }
  }

  /** {@return an immutable copy of all cached records, in key order} */
  public NavigableMap<Bytes, KeyValue> snapshot() {
    synchronized (lock) {
      return Collections.unmodifiableNavigableMap(new TreeMap<>(records));
    }
  }

  /**
   * Returns whether the cache is keeping up with the cluster. It is not current while it loads,
   * once it has been disconnected or delayed by its listeners for three seconds, or after it has
   * stopped. Even a current cache receives writes asynchronously, and so can miss the latest ones.
   * A backlog on the server or in the network is not detected.
   */
  public boolean isCurrent() {
    synchronized (lock) {
      return following && isRunning() && System.nanoTime() - caughtUpNanos < STALE_NANOS;
    }
  }

  /**
   * Waits until the cache {@linkplain #isCurrent is current}. By then, the listeners have received
   * the initial keys.
   *
   * @return false if the timeout has expired, or the cache or its client is closed
   * @throws QuorateException if a permanent error has stopped the cache
   * @throws InterruptedException if the thread is interrupted while it waits
   */
  public boolean awaitCurrent(Duration timeout) throws InterruptedException {
    return await(this::isCurrent, timeout);
  }

  @Override
  void attempt() {
    barrier = new Barrier(0, System.nanoTime());
    try (var watch = watches.withSnapshot().open()) {
      var pending = new ArrayList<WatchEvent>();
      var loaded = false;
      var wasIdle = false;
      accepted = true;
      while (isRunning()) {
        var buffered = watch.poll(Duration.ZERO);
        var event = buffered.or(() -> watch.poll(POLL_INTERVAL)).orElse(null);
        // The later events of a transaction arrive with its first, so they are always buffered.
        wasIdle = pending.isEmpty() ? buffered.isEmpty() : wasIdle;
        reportCurrent();
        if (event == null) {
          continue;
        } else if (event.kv().isPresent()) {
          pending.add(event);
        }
        var complete = event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE;
        if (complete || (loaded && event.lastInTransaction())) {
          for (var change : loaded ? apply(pending) : replace(pending)) {
            notifyListeners(listener -> listener.onChange(change));
          }
          pending = new ArrayList<>();
          loaded = true;
        }
        if (loaded && pending.isEmpty() && isRunning()) {
          onProgress(event.revision(), wasIdle);
        }
      }
    } finally {
      setFollowing(false, 0);
    }
  }

  private List<Change> apply(List<WatchEvent> events) {
    var changes = new ArrayList<Change>();
    synchronized (lock) {
      for (var event : events) {
        var key = event.kv().orElseThrow().key();
        addDifference(changes, key, update(records, event), records.get(key));
      }
    }
    return changes;
  }

  private List<Change> replace(List<WatchEvent> snapshot) {
    var next = new TreeMap<Bytes, KeyValue>();
    snapshot.forEach(event -> update(next, event));
    var changes = new ArrayList<Change>();
    var keys = new TreeSet<>(records.navigableKeySet());
    keys.addAll(next.keySet());
    keys.forEach(key -> addDifference(changes, key, records.get(key), next.get(key)));
    synchronized (lock) {
      records = next;
    }
    return changes;
  }

  /** Applies an event to a map, and returns the key's previous record. */
  private static @Nullable KeyValue update(NavigableMap<Bytes, KeyValue> target, WatchEvent event) {
    var kv = event.kv().orElseThrow();
    return event.type() == WatchEvent.Type.PUT ? target.put(kv.key(), kv) : target.remove(kv.key());
  }

  private static void addDifference(
      List<Change> changes, Bytes key, @Nullable KeyValue before, @Nullable KeyValue after) {
    if (before == null || after == null || before.createRevision() != after.createRevision()) {
      if (before != null) {
        changes.add(new KeyChange(key, Optional.of(before), Optional.empty()));
      }
      if (after != null) {
        changes.add(new KeyChange(key, Optional.empty(), Optional.of(after)));
      }
    } else if (before.revision() != after.revision() || before.version() != after.version()) {
      changes.add(new KeyChange(key, Optional.of(before), Optional.of(after)));
    }
  }

  /**
   * A current cache stays current while it keeps up with its events. A stale one must reach the
   * cluster's revision first, because a resumed watch reports progress before it has caught up.
   */
  private void onProgress(long revision, boolean wasIdle) {
    if (!isCurrent()) {
      reportCurrent();
      var target = barrier == null ? readBarrier() : barrier;
      barrier = target;
      if (revision >= target.revision()) {
        barrier = null;
        setFollowing(true, target.nanos());
      }
    } else if (wasIdle) {
      setFollowing(true, System.nanoTime());
    }
  }

  /** Uses a watch, because a read could consume the error that reports a rollback to the client. */
  private Barrier readBarrier() {
    var nanos = System.nanoTime();
    try (var probe = watches.withKeysOnly().open()) {
      // The first event is a progress marker. It is missing only if the client has been closed.
      var marker = probe.poll(Duration.ZERO);
      return new Barrier(marker.map(WatchEvent::revision).orElse(Long.MAX_VALUE), nanos);
    }
  }

  private void setFollowing(boolean following, long caughtUpNanos) {
    synchronized (lock) {
      this.following = following;
      this.caughtUpNanos = caughtUpNanos;
      lock.notifyAll();
    }
    reportCurrent();
  }

  private void reportCurrent() {
    var current = isCurrent();
    if (current != reportedCurrent) {
      reportedCurrent = current;
      notifyListeners(listener -> listener.onCurrentChanged(current));
    }
  }

  private void notifyListeners(Consumer<Listener> call) {
    for (var listener : listeners) {
      try {
        if (isRunning()) {
          call.accept(listener);
        }
      } catch (Exception e) {
        log.warn("a listener of the {} has failed", description, e);
      }
      Thread.interrupted(); // An interrupt that a listener left must not cancel the watch.
    }
  }
}
