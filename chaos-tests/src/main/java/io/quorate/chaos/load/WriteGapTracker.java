package io.quorate.chaos.load;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;

/** Tracks the longest interval between two acknowledged writes. Thread-safe. */
public final class WriteGapTracker {
  @GuardedBy("this")
  private long last = System.nanoTime();

  @GuardedBy("this")
  private long longest;

  synchronized void endGap() {
    var now = System.nanoTime();
    longest = Math.max(longest, now - last);
    last = now;
  }

  /**
   * Returns the longest gap since the previous call, including a gap that is still open, and resets
   * the maximum.
   */
  public synchronized Duration longest() {
    endGap();
    var result = Duration.ofNanos(longest);
    longest = 0;
    return result;
  }
}
