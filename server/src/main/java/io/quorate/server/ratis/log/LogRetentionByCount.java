package io.quorate.server.ratis.log;

import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Determines how much of the log can be purged while still retaining a configured number of
 * operations. An entry contains many operations and carries no running total, so this class
 * periodically samples the operation count. The samples are lost when the node restarts. Not
 * thread-safe.
 */
public final class LogRetentionByCount {
  private static final int MAX_SAMPLES = 64;

  private record Sample(long index, long operations) {}

  private final long retainedOperations;
  private final LongSupplier index;
  private final LongSupplier operations;
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private long purgeableIndex = LogRetention.NOTHING;

  /**
   * Creates a tracker without any samples.
   *
   * @param retainedOperations the number of operations to retain
   * @param index a supplier of the index of the last applied entry
   * @param operations a supplier of the total number of operations applied so far
   */
  public LogRetentionByCount(long retainedOperations, LongSupplier index, LongSupplier operations) {
    this.retainedOperations = retainedOperations;
    this.index = index;
    this.operations = operations;
  }

  /**
   * Returns the highest sampled index that is followed by at least the number of operations to
   * retain, or -1 if none is known.
   */
  public long purgeableUpTo() {
    // Read the index before the operation count, so that a concurrent write can only cause more of
    // the log to be retained, not less.
    long last = index.getAsLong();
    long count = operations.getAsLong();
    while (!samples.isEmpty() && count - samples.getFirst().operations >= retainedOperations) {
      purgeableIndex = samples.removeFirst().index;
    }
    if (samples.isEmpty()
        || count - samples.getLast().operations >= retainedOperations / MAX_SAMPLES) {
      samples.addLast(new Sample(last, count));
    }
    return purgeableIndex;
  }
}
