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
   * Returns the longest time without an acknowledged write since the previous call, and resets the
   * measurement. The time from the latest acknowledgment until now also counts.
   */
  public synchronized Duration longest() {
    endGap();
    var result = Duration.ofNanos(longest);
    longest = 0;
    return result;
  }
}
