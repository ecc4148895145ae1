package io.quorate.server.storage.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.document.RecallSample;
import io.quorate.document.RecallScan;
import io.quorate.document.RecallTarget;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StateReplacedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the recall of each collection by repeating a sample of its approximate searches
 * exactly. Thread-safe.
 *
 * <p>Each collection keeps a uniform sample of the searches since its last scan began (Vitter's
 * Algorithm R), and the next scan measures all of them. The collections take turns to scan for one
 * time slice, so a large collection does not delay the others. No snapshot is open between slices.
 * The thread starts with the first sample, and runs only while there are samples to measure.
 */
final class RecallMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RecallMonitor.class);

  /** The maximum number of collections, which limits the number of series in the metrics. */
  static final int MAX_COLLECTIONS = 100;

  /** The number of most recent measurements that an estimate averages. */
  static final int WINDOW = 200;

  private static final int MAX_SAMPLES_PER_SCAN = 20;

  /** The number of waiting samples that the collections share, which limits memory use. */
  private static final int SHARED_SAMPLES = 2 * MAX_COLLECTIONS;

  /**
   * The ratio of a pause to the elapsed time of the preceding slice, which includes disk reads. It
   * limits the thread to 1.7% of a core, which leaves a margin to 2% for garbage collection.
   */
  private static final int PAUSE_RATIO = 59;

  /** Limits the pause after a slice during which the process or the disk stalled. */
  private static final Duration MAX_PAUSE = Duration.ofMinutes(5);

  /**
   * The monitor's durations, which tests shorten.
   *
   * @param maxAge how long a measurement counts; a scan of a large collection can take an hour
   */
  record Timing(Duration slice, Duration minPause, Duration maxAge) {
    static final Timing DEFAULT =
        new Timing(Duration.ofMillis(16), Duration.ofSeconds(1), Duration.ofHours(6));

    Duration pauseAfter(Duration elapsed) {
      return Duration.ofNanos(
          Math.clamp(elapsed.toNanos() * PAUSE_RATIO, minPause.toNanos(), MAX_PAUSE.toNanos()));
    }
  }

  /** A collection in one {@linkplain LocalState#generation generation} of the node's data. */
  private record Key(long generation, RecallTarget target) {}

  private record Measurement(double recall, Deadline expiry) {}

  /** The samples and measurements of one collection. Guarded by the monitor's lock. */
  private static final class Tracker {
    final List<RecallSample> waiting = new ArrayList<>();
    final Deque<Measurement> measurements = new ArrayDeque<>();
    long searchesSinceScan;
    @Nullable RecallScan scan;

    boolean hasWork() {
      return scan != null || !waiting.isEmpty();
    }

    boolean isInUse() {
      return hasWork() || estimate().isPresent();
    }

    RecallScan startOrResumeScan(RecallTarget target) {
      if (scan == null) {
        scan = new RecallScan(target, waiting);
        waiting.clear();
        searchesSinceScan = 0;
      }
      return scan;
    }

    void finishScan(double[] recalls, Deadline expiry) {
      scan = null;
      for (double recall : recalls) {
        measurements.addLast(new Measurement(recall, expiry));
        if (measurements.size() > WINDOW) {
          measurements.removeFirst();
        }
      }
    }

    Optional<RecallEstimate> estimate() {
      measurements.removeIf(measurement -> measurement.expiry.isPast());
      var recalls = measurements.stream().mapToDouble(Measurement::recall).summaryStatistics();
      return measurements.isEmpty()
          ? Optional.empty()
          : Optional.of(
              RecallEstimate.newBuilder()
                  .setValue(recalls.getAverage())
                  .setSamples(measurements.size())
                  .build());
    }
  }

  private record Turn(Key key, Tracker tracker, RecallScan scan) {}

  private final LocalState state;
  private final Timing timing;
  private final LongSupplier clock;
  private final Consumer<CorruptStateException> onCorruption;
  private final BackgroundTask task;

  /** The collections, in the order of their next turns. */
  @GuardedBy("this")
  private final SequencedMap<Key, Tracker> trackers = new LinkedHashMap<>();

  /** Whether the task is running or pausing. Waking it then would shorten its pause. */
  @GuardedBy("this")
  private boolean isActive;

  @GuardedBy("this")
  private Deadline pauseEnd;

  RecallMonitor(
      LocalState state,
      Timing timing,
      LongSupplier clock,
      Consumer<CorruptStateException> onCorruption) {
    this.state = state;
    this.timing = timing;
    this.clock = clock;
    this.pauseEnd = Deadline.after(Duration.ZERO, clock);
    this.onCorruption = onCorruption;
    this.task = new BackgroundTask("quorate-recall", this::run);
  }

  /** Offers an approximate search for measurement. Calls the supplier only if it is chosen. */
  synchronized void offer(long generation, RecallTarget target, Supplier<RecallSample> sample) {
    var key = new Key(generation, target);
    Tracker tracker =
        trackers.size() < MAX_COLLECTIONS
            ? trackers.computeIfAbsent(key, _ -> new Tracker())
            : trackers.get(key);
    if (tracker != null) {
      long position = ThreadLocalRandom.current().nextLong(++tracker.searchesSinceScan);
      if (tracker.waiting.size()
          < Math.min(MAX_SAMPLES_PER_SCAN, SHARED_SAMPLES / trackers.size())) {
        tracker.waiting.add(sample.get());
      } else if (position < tracker.waiting.size()) {
        tracker.waiting.set((int) position, sample.get());
      }
    }
    // Run even if there was no room, because a run removes obsolete collections.
    if (!isActive) {
      isActive = true;
      task.wakeBy(pauseEnd.orLater(Deadline.after(timing.minPause, clock)));
    }
  }

  /** Returns the estimate for a collection, or empty if it has no recent measurements. */
  synchronized Optional<RecallEstimate> estimate(long generation, RecallTarget target) {
    return Optional.ofNullable(trackers.get(new Key(generation, target)))
        .flatMap(Tracker::estimate);
  }

  /** Returns the estimates of all existing collections that have one, by collection name. */
  Map<String, RecallEstimate> estimates() {
    var estimates = new HashMap<String, RecallEstimate>();
    removeObsolete();
    for (Key key : keys()) {
      estimate(key.generation, key.target).ifPresent(it -> estimates.put(key.target.name(), it));
    }
    return estimates;
  }

  private synchronized List<Key> keys() {
    return List.copyOf(trackers.keySet());
  }

  private void run() {
    long start = clock.getAsLong();
    try {
      removeObsolete();
      Turn turn = nextTurn();
      if (turn != null) {
        scanOneSlice(turn);
      }
    } finally {
      pause(Duration.ofNanos(clock.getAsLong() - start));
    }
  }

  /** Forgets the collections that were dropped, altered or replaced, or are no longer searched. */
  private void removeObsolete() {
    for (Key key : keys()) {
      boolean isCurrent = test(key, view -> view.read(key.target::isCurrent));
      synchronized (this) {
        Tracker tracker = trackers.get(key);
        if (tracker != null && !(isCurrent && tracker.isInUse())) {
          trackers.remove(key);
        }
      }
    }
  }

  private synchronized @Nullable Turn nextTurn() {
    for (var entry : trackers.entrySet()) {
      Key key = entry.getKey();
      Tracker tracker = entry.getValue();
      if (tracker.hasWork()) {
        trackers.putLast(key, tracker);
        return new Turn(key, tracker, tracker.startOrResumeScan(key.target));
      }
    }
    return null;
  }

  private void scanOneSlice(Turn turn) {
    // The view is opened only now, so that it is at least as new as every sample.
    if (test(
        turn.key, view -> view.advance(turn.scan, Deadline.after(timing.slice, clock)::isPast))) {
      synchronized (this) {
        turn.tracker.finishScan(turn.scan.recalls(), Deadline.after(timing.maxAge, clock));
      }
    }
  }

  /**
   * Evaluates a condition on the current state. If the key's generation of the data cannot be read,
   * forgets the collection and returns false.
   */
  private boolean test(Key key, Predicate<StateView> condition) {
    try (StateView view = state.view()) {
      if (state.generation() == key.generation) {
        return condition.test(view);
      }
    } catch (RequestException | StateReplacedException unavailable) {
      // The data is being replaced, or the node has halted.
    } catch (CorruptStateException damage) {
      onCorruption.accept(damage);
    } catch (RuntimeException e) {
      LOG.warn("cannot measure the recall of collection {}: {}", key.target.name(), e.toString());
    }
    synchronized (this) {
      trackers.remove(key);
    }
    return false;
  }

  private synchronized void pause(Duration elapsed) {
    pauseEnd = Deadline.after(timing.pauseAfter(elapsed), clock);
    isActive = trackers.values().stream().anyMatch(Tracker::hasWork);
    if (isActive) {
      task.wakeBy(pauseEnd);
    }
  }

  /** Stops the thread, and waits for a running slice to end. */
  @Override
  public void close() {
    task.close();
  }
}
