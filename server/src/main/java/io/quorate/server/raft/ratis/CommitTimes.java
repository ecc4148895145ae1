package io.quorate.server.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.concurrent.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * When indexes were committed, as far as this node saw: to a tenth of a second or 5 % of the time
 * since.
 */
final class CommitTimes {
  private static final long STEP_NANOS = Duration.ofMillis(100).toNanos();
  private static final int MOST = 1200;

  /** From {@code nanos} on {@code index} was committed. */
  private record Sample(long index, long nanos) {}

  private final LongSupplier commitIndex;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final List<Sample> samples = new ArrayList<>();

  CommitTimes(LongSupplier commitIndex, LongSupplier nanoTime) {
    this.commitIndex = commitIndex;
    this.nanoTime = nanoTime;
  }

  /** Called every {@link Ticker#TICK}. */
  synchronized void look() {
    long index = commitIndex.getAsLong();
    long now = nanoTime.getAsLong();
    Sample last = samples.isEmpty() ? new Sample(-1, now - STEP_NANOS) : samples.getLast();
    if (index <= last.index() || now - last.nanos() < STEP_NANOS) {
      return;
    }
    samples.add(new Sample(index, now));
    if (samples.size() > MOST) {
      thinOut(now);
    }
  }

  /** Leaves gaps of a fiftieth of their age: some 700 samples for months. */
  @GuardedBy("this")
  private void thinOut(long now) {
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
   * For how long an entry after this one has been committed; zero when there is none, empty when it
   * was committed before this node looked.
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
    // Committed since the last look, or at that sample.
    return Optional.of(
        Duration.ofNanos(low == samples.size() ? 0 : now - samples.get(low).nanos()));
  }
}
