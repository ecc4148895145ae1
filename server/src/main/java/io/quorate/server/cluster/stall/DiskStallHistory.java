package io.quorate.server.cluster.stall;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.concurrent.TimeInterval;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the most recent interval during which the disk did not complete writes. Thread-safe.
 */
public final class DiskStallHistory {
  @GuardedBy("this")
  private @Nullable TimeInterval last;

  @GuardedBy("this")
  private boolean ended = true;

  public synchronized void began(long nanos) {
    if (ended) {
      last = new TimeInterval(nanos, nanos);
      ended = false;
    }
  }

  public synchronized void ended(long nanos) {
    TimeInterval stall = last;
    if (stall != null && !ended) {
      last = new TimeInterval(stall.startNanos(), nanos);
      ended = true;
    }
  }

  /**
   * Returns the most recent stall if it overlaps the given interval, or null otherwise. A stall
   * that is still in progress is treated as ending at {@code untilNanos}.
   */
  synchronized @Nullable TimeInterval between(long fromNanos, long untilNanos) {
    TimeInterval stall = last;
    if (stall == null) {
      return null;
    }
    TimeInterval interval = ended ? stall : new TimeInterval(stall.startNanos(), untilNanos);
    return interval.overlapNanos(fromNanos, untilNanos) > 0 ? interval : null;
  }
}
