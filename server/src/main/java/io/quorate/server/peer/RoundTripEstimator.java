package io.quorate.server.peer;

import java.time.Duration;
import java.util.Optional;

/**
 * Estimates a connection's round-trip time as the minimum of the last 60 samples. The minimum is
 * used because longer samples include time spent waiting for a CPU. Only one thread at a time may
 * record samples.
 */
final class RoundTripEstimator {
  private static final int WINDOW_SIZE = 60;

  /**
   * The number of round-trip samples required before an estimate is reported. The first samples are
   * too high because they include JVM class loading.
   */
  private static final int MIN_SAMPLES = 10;

  private static final long JITTER_NANOS = Duration.ofMillis(5).toNanos();

  private final long[] nanos = new long[WINDOW_SIZE];
  private int count;
  private volatile long shortest;
  private volatile boolean isSteady;

  void addSample(long sampleNanos) {
    nanos[count++ % WINDOW_SIZE] = sampleNanos;
    long min = sampleNanos;
    for (int i = 0; i < Math.min(count, WINDOW_SIZE); i++) {
      min = Math.min(min, nanos[i]);
    }
    shortest = count < MIN_SAMPLES ? 0 : min;
    isSteady = count >= MIN_SAMPLES && sampleNanos - min < JITTER_NANOS;
  }

  /**
   * Returns the time between two samples. It is long while they confirm the estimate, and otherwise
   * short enough to replace the whole window within a minute. Thread-safe.
   */
  Duration sampleInterval() {
    return Duration.ofSeconds(isSteady ? 5 : 1);
  }

  /** Returns the estimate, or empty if there are too few samples. Thread-safe. */
  Optional<Duration> shortest() {
    long estimate = shortest;
    return estimate == 0 ? Optional.empty() : Optional.of(Duration.ofNanos(estimate));
  }
}
