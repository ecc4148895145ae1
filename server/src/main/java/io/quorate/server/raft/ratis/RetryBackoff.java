package io.quorate.server.raft.ratis;

import java.util.concurrent.TimeUnit;

/**
 * An exponential backoff between retries that starts at 200 ms and doubles up to 3 s. Not
 * thread-safe.
 */
final class RetryBackoff {
  private static final long INITIAL_DELAY_MS = 200;
  private static final long MAX_DELAY_MS = 3_000;

  private long endNanos;
  private boolean paused;
  private long nextMs = INITIAL_DELAY_MS;

  /** Records a failed attempt and starts the next delay. */
  void onFailure(long nowNanos) {
    endNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(nextMs);
    paused = true;
    nextMs = Math.min(nextMs * 2, MAX_DELAY_MS);
  }

  boolean hasElapsed(long nowNanos) {
    return !paused || nowNanos - endNanos >= 0;
  }

  /** Returns whether a failure has been recorded since the last reset. */
  boolean hasFailedBefore() {
    return nextMs > INITIAL_DELAY_MS;
  }

  /** Resets the backoff after a success, so that the next delay is the shortest. */
  void reset() {
    paused = false;
    nextMs = INITIAL_DELAY_MS;
  }
}
