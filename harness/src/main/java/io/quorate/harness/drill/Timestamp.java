package io.quorate.harness.drill;

import java.time.Instant;

/**
 * The same instant on the history's monotonic clock and on the wall clock, used to convert between
 * the two.
 */
record Timestamp(long nanos, Instant wall) {
  static Timestamp now() {
    return new Timestamp(System.nanoTime(), Instant.now());
  }

  Instant wall(long otherNanos) {
    return wall.plusNanos(otherNanos - nanos);
  }

  long nanos(Instant otherWall) {
    return nanos + java.time.Duration.between(wall, otherWall).toNanos();
  }
}
