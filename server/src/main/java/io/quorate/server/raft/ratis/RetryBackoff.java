package io.quorate.server.raft.ratis;

import java.util.concurrent.TimeUnit;

/** Between attempts at something that fails: 200 ms, then twice as long each time, 3 s at most. */
final class RetryBackoff {
  private static final long FIRST_MS = 200;
  private static final long LONGEST_MS = 3_000;

  private long endNanos;
  private boolean paused;
  private long nextMs = FIRST_MS;

  /** Another attempt has failed. */
  void begin(long nowNanos) {
    endNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(nextMs);
    paused = true;
    nextMs = Math.min(nextMs * 2, LONGEST_MS);
  }

  boolean isOver(long nowNanos) {
    return !paused || nowNanos - endNanos >= 0;
  }

  /** Whether the last attempt had failed, too. */
  boolean isLonger() {
    return nextMs > FIRST_MS;
  }

  /** All is well: the next pause is the shortest. */
  void forget() {
    paused = false;
    nextMs = FIRST_MS;
  }
}
