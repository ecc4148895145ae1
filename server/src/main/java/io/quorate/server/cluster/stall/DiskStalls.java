package io.quorate.server.cluster.stall;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/** When the disk last took no writes. Thread-safe. */
public final class DiskStalls {
  @GuardedBy("this")
  private @Nullable Interval last;

  @GuardedBy("this")
  private boolean ended = true;

  public synchronized void began(long nanos) {
    if (ended) {
      last = new Interval(nanos, nanos);
      ended = false;
    }
  }

  public synchronized void ended(long nanos) {
    Interval spell = last;
    if (spell != null && !ended) {
      last = new Interval(spell.startNanos(), nanos);
      ended = true;
    }
  }

  /** The last stall if it touches this stretch of time; one that goes on ends at its end. */
  synchronized @Nullable Interval between(long fromNanos, long untilNanos) {
    Interval spell = last;
    if (spell == null) {
      return null;
    }
    Interval whole = ended ? spell : new Interval(spell.startNanos(), untilNanos);
    return whole.within(fromNanos, untilNanos) > 0 ? whole : null;
  }
}
