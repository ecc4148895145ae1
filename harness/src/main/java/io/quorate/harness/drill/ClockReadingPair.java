package io.quorate.harness.drill;

import java.time.Instant;

/**
 * A pair of simultaneous readings of the monotonic clock and the wall clock. The pair is used to
 * convert between the monotonic timestamps of recorded operations and wall-clock times.
 */
record ClockReadingPair(long nanos, Instant wall) {
  static ClockReadingPair now() {
    return new ClockReadingPair(System.nanoTime(), Instant.now());
  }

  Instant wall(long otherNanos) {
    return wall.plusNanos(otherNanos - nanos);
  }

  long nanos(Instant otherWall) {
    return nanos + java.time.Duration.between(wall, otherWall).toNanos();
  }
}
