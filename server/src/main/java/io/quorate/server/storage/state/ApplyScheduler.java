package io.quorate.server.storage.state;

import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * When a follower applies what is committed. Under load an entry comes every few milliseconds, and
 * the thread that applies would be woken for each, to find that the processor's caches hold nothing
 * of its code and data any more. So it begins a turn at most every {@link #INTERVAL_NANOS}, with
 * all that is committed by then; what comes seldom is applied as it comes, and whoever waits for
 * this node gets it at once ({@link LocalState#rest}).
 *
 * <p>For the thread that applies.
 */
public final class ApplyScheduler {
  static final long INTERVAL_NANOS = 25_000_000;

  private final LongSupplier commitIndex;
  private final BooleanSupplier follows;
  private final LongConsumer rest;
  private final LongSupplier nanoTime;
  private long beganNanos;
  private long last = -1;

  /**
   * @param follows whether there is a leader, and it is another node
   * @param rest waits so many nanoseconds, or less
   */
  public ApplyScheduler(
      LongSupplier commitIndex, BooleanSupplier follows, LongConsumer rest, LongSupplier nanoTime) {
    this.commitIndex = commitIndex;
    this.follows = follows;
    this.rest = rest;
    this.nanoTime = nanoTime;
    this.beganNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
  }

  /** Returns when the entry shall be applied. */
  public void await(long index) {
    if (index <= last) {
      return;
    }
    long left = beganNanos + INTERVAL_NANOS - nanoTime.getAsLong();
    if (left > 0 && follows.getAsBoolean()) {
      rest.accept(left);
    }
    beganNanos = nanoTime.getAsLong();
    last = commitIndex.getAsLong();
  }
}
