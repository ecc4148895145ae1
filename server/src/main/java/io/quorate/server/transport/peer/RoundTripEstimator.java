package io.quorate.server.transport.peer;

import java.time.Duration;
import java.util.Optional;

/**
 * How long a link takes there and back: the shortest of the last sixty measurements, since what is
 * longer was spent waiting for a processor. Written by one thread at a time.
 */
final class RoundTripEstimator {
  private static final int KEPT = 60;

  /** So many before anything is told: the first ones load classes. */
  private static final int ENOUGH = 10;

  private final long[] nanos = new long[KEPT];
  private int count;
  private volatile long shortest;

  void measured(long took) {
    nanos[count++ % KEPT] = took;
    long least = took;
    for (int i = 0; i < Math.min(count, KEPT); i++) {
      least = Math.min(least, nanos[i]);
    }
    shortest = count < ENOUGH ? 0 : least;
  }

  /** Empty = not measured yet. Any thread. */
  Optional<Duration> shortest() {
    long known = shortest;
    return known == 0 ? Optional.empty() : Optional.of(Duration.ofNanos(known));
  }
}
