package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Records when this node observed log indexes being committed. The times are accurate to 150 ms or
 * to 5% of their age. Thread-safe.
 */
final class CommitTimeHistory {
  private static final long STEP_NANOS = Duration.ofMillis(100).toNanos();
  private static final int MAX_SAMPLES = 1200;

  /** An observation that {@code index} was committed as of time {@code nanos}. */
  private record Sample(long index, long nanos) {}

  private final LongSupplier commitIndex;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final List<Sample> samples = new ArrayList<>();

  CommitTimeHistory(LongSupplier commitIndex, LongSupplier nanoTime) {
    this.commitIndex = commitIndex;
    this.nanoTime = nanoTime;
  }

  /**
   * Samples the Raft commit index, so that the commit time of a log entry can be estimated later.
   * Called periodically.
   */
  synchronized void poll() {
    long index = commitIndex.getAsLong();
    long now = nanoTime.getAsLong();
    Sample last = samples.isEmpty() ? new Sample(-1, now - STEP_NANOS) : samples.getLast();
    if (index <= last.index() || now - last.nanos() < STEP_NANOS) {
      return;
    }
    samples.add(new Sample(index, now));
    if (samples.size() > MAX_SAMPLES) {
      downsample(now);
    }
  }

  /**
   * Thins out the commit index samples to bound memory use, so that the gap between neighboring
   * samples is at least 1/50 of their age. About 700 samples then cover several months.
   */
  @GuardedBy("this")
  private void downsample(long now) {
    List<Sample> all = List.copyOf(samples);
    samples.clear();
    for (Sample sample : all) {
      if (samples.isEmpty()
          || sample.nanos() - samples.getLast().nanos() >= (now - sample.nanos()) / 50) {
        samples.add(sample);
      }
    }
  }

  /**
   * Returns how long ago the entry following the given index was committed. Returns zero if no
   * later entry is committed, and empty if it was committed before the first sample.
   */
  synchronized Optional<Duration> sinceNextAfter(long index) {
    if (index >= commitIndex.getAsLong()) {
      return Optional.of(Duration.ZERO);
    }
    long now = nanoTime.getAsLong();
    int low = 0;
    int high = samples.size();
    while (low < high) {
      int middle = (low + high) / 2;
      if (samples.get(middle).index() > index) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    if (low == 0) {
      return Optional.empty();
    }
    // Use the time of the first sample that shows the entry as committed. If there is none, the
    // entry was committed after the latest sample, so its age is zero.
    return Optional.of(
        Duration.ofNanos(low == samples.size() ? 0 : now - samples.get(low).nanos()));
  }
}
