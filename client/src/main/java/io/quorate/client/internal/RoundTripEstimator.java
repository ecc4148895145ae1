package io.quorate.client.internal;

import java.util.concurrent.TimeUnit;

/**
 * Estimates a node's smoothed round-trip time and its deviation, as TCP does (RFC 6298). Confined
 * to the event loop.
 */
final class RoundTripEstimator {
  private static final long MIN_TIMEOUT = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_TIMEOUT = TimeUnit.SECONDS.toNanos(1);

  private long smoothed;
  private long deviation;

  void sample(long nanos) {
    if (smoothed == 0) {
      smoothed = nanos;
      deviation = nanos / 2;
    } else {
      deviation += (Math.abs(nanos - smoothed) - deviation) / 4;
      smoothed += (nanos - smoothed) / 8;
    }
  }

  /**
   * Returns the smoothed round-trip time in nanoseconds. Returns 0 before the first sample, so that
   * a node without measurements looks fastest and is tried.
   */
  long smoothed() {
    return smoothed;
  }

  /**
   * Returns the time in nanoseconds after which a response is overdue: between 250 ms and 1 s, or 1
   * s before the first sample.
   */
  long timeoutNanos() {
    return smoothed == 0
        ? MAX_TIMEOUT
        : Math.min(MAX_TIMEOUT, Math.max(MIN_TIMEOUT, smoothed + 8 * deviation));
  }
}
