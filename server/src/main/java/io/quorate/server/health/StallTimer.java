package io.quorate.server.health;

import java.time.Duration;

/** Measures how long pending work has made no progress. Not thread-safe. */
final class StallTimer {
  private boolean pending;
  private long position;
  private long sinceNanos;

  /**
   * Records an observation, and returns the time since work was first seen to be pending at the
   * same position. Returns zero if none is pending.
   */
  Duration update(boolean isPending, long currentPosition, long nowNanos) {
    if (!isPending || !pending || currentPosition != position) {
      sinceNanos = nowNanos;
    }
    pending = isPending;
    position = currentPosition;
    return Duration.ofNanos(nowNanos - sinceNanos);
  }
}
