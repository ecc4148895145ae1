package io.quorate.server.storage.state;

import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Batches the application of committed entries on a follower. Under load, an entry is committed
 * every few milliseconds, and waking the apply thread for each one would run it with cold CPU
 * caches. Instead, the thread starts a batch of all committed entries at most every {@link
 * #INTERVAL_NANOS}. Infrequent entries are applied without delay, as are entries that a caller is
 * waiting for ({@link LocalState#pauseApply}).
 *
 * <p>Used only by the apply thread.
 */
public final class ApplyScheduler {
  static final long INTERVAL_NANOS = 25_000_000;

  private final LongSupplier commitIndex;
  private final BooleanSupplier isFollower;
  private final LongConsumer sleeper;
  private final LongSupplier nanoTime;
  private long batchStartNanos;
  private long batchEndIndex = -1;

  /**
   * Creates a scheduler that makes a follower apply committed log entries in batches. The first
   * batch starts without delay.
   *
   * @param isFollower whether another node is currently the leader
   * @param sleeper a function that sleeps for at most the given number of nanoseconds
   */
  public ApplyScheduler(
      LongSupplier commitIndex,
      BooleanSupplier isFollower,
      LongConsumer sleeper,
      LongSupplier nanoTime) {
    this.commitIndex = commitIndex;
    this.isFollower = isFollower;
    this.sleeper = sleeper;
    this.nanoTime = nanoTime;
    this.batchStartNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
  }

  /**
   * Blocks until it is time to apply the committed log entry at the given index. A follower may
   * wait briefly, so that it applies entries in batches.
   */
  public void await(long index) {
    if (index <= batchEndIndex) {
      return;
    }
    long remainingNanos = batchStartNanos + INTERVAL_NANOS - nanoTime.getAsLong();
    if (remainingNanos > 0 && isFollower.getAsBoolean()) {
      sleeper.accept(remainingNanos);
    }
    batchStartNanos = nanoTime.getAsLong();
    batchEndIndex = commitIndex.getAsLong();
  }
}
