package io.quorate.server.metrics;

import io.quorate.server.raft.Leadership;
import java.util.function.LongSupplier;

/**
 * Counts the terms in which this node has seen a leader, except for the first one, so that a
 * restart of this node does not count as a leader change. Thread-safe.
 */
final class LeaderChangeCounter implements LongSupplier {
  private long lastTerm = -1;
  private long changes;

  synchronized void observe(Leadership leadership) {
    if (!leadership.leader().isEmpty() && leadership.term() > lastTerm) {
      changes += lastTerm < 0 ? 0 : 1;
      lastTerm = leadership.term();
    }
  }

  @Override
  public synchronized long getAsLong() {
    return changes;
  }
}
