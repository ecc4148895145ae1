package io.quorate.client.internal;

import java.util.concurrent.TimeUnit;

/**
 * Whether a frame waits for more requests. It costs a node far more than a request in it, so to one
 * that is slow to answer few large frames are better than many small ones: requests that come one
 * by one would else make it slower still.
 */
final class BatchPolicy {
  /** A node that answers sooner has processors to spare. */
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Where the way is long, or the disk slow, few large frames gain nothing. */
  static final long MOST_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /** Of what the node has to answer already: as much may go at once. */
  private static final int ENOUGH = 8;

  /** Of the round trip. */
  private static final int PATIENCE = 4;

  private BatchPolicy() {}

  /**
   * Nanoseconds that the requests wait for others; 0 = none.
   *
   * @param waiting requests that would leave now
   * @param unanswered requests that left before
   * @param roundTrip smoothed, in nanoseconds
   * @param since nanoseconds since the last frame left
   */
  static long waitNanos(int waiting, int unanswered, long roundTrip, long since) {
    if (roundTrip < SLOW_NANOS || waiting * ENOUGH >= unanswered) {
      return 0;
    }
    return Math.max(0, Math.min(MOST_NANOS, roundTrip / PATIENCE) - since);
  }
}
