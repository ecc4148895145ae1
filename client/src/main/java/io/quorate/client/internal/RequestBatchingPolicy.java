package io.quorate.client.internal;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether to delay a frame (one message on the gRPC stream) so that more requests can be
 * batched into it.
 *
 * <p>A node spends far more CPU time on each frame than on each request within a frame. A node that
 * is already responding slowly is therefore better served by a few large frames; sending requests
 * one at a time would slow it down further.
 */
final class RequestBatchingPolicy {
  /**
   * The round-trip time below which a node is assumed to have spare CPU. Requests to such a node
   * are sent immediately instead of being delayed for batching.
   */
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The longest time that a request is delayed for batching. The delay is capped because larger
   * batches do not help when the latency comes from the network or a slow disk.
   */
  static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /**
   * A batch is sent immediately once it holds at least one eighth as many requests as are already
   * in flight on the connection.
   */
  private static final int IN_FLIGHT_DIVISOR = 8;

  /** Requests are delayed for batching by at most a quarter of the node's round-trip time. */
  private static final int ROUND_TRIP_DIVISOR = 4;

  private RequestBatchingPolicy() {}

  /**
   * Returns how many nanoseconds to wait for more requests, or 0 to send the frame now.
   *
   * @param queued the number of requests queued for the next frame
   * @param inFlight the number of requests already sent and awaiting a response
   * @param roundTrip the smoothed round-trip time in nanoseconds
   * @param sinceLastFrame the nanoseconds elapsed since the last frame was sent
   */
  static long waitNanos(int queued, int inFlight, long roundTrip, long sinceLastFrame) {
    if (roundTrip < SLOW_NANOS || queued * IN_FLIGHT_DIVISOR >= inFlight) {
      return 0;
    }
    return Math.max(0, Math.min(MAX_DELAY_NANOS, roundTrip / ROUND_TRIP_DIVISOR) - sinceLastFrame);
  }
}
