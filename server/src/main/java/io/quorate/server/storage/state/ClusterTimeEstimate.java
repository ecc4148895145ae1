package io.quorate.server.storage.state;

import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.ClusterTime;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the current cluster time, so that remaining times decrease between log entries. It
 * advances the latest reading of the leader's clock with this node's monotonic clock. The time at
 * which an entry was applied would not do, because a node that catches up applies old entries.
 * Nothing expires by this estimate. Thread-safe.
 */
public final class ClusterTimeEstimate {
  private record Reading(long term, long timeMs, long nanos) {
    long nowMs() {
      return term == 0 ? 0 : timeMs + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
  }

  private volatile Reading latest = new Reading(0, 0, 0);

  /** Records a reading that was just taken or received. */
  public void observe(ClusterTime time) {
    latest = new Reading(time.getTerm(), time.getTimeMs(), System.nanoTime());
  }

  /** Returns the estimate, whose term is 0 if there is none. */
  public ClusterTime now() {
    Reading reading = latest;
    return ClusterTime.newBuilder().setTerm(reading.term).setTimeMs(reading.nowMs()).build();
  }

  /** Ignores a former leader's clock, because its successor has resumed from the last entry. */
  StateView advance(StateView view) {
    Reading reading = latest;
    return reading.term < view.applied().term() ? view : view.asOf(reading.nowMs());
  }
}
