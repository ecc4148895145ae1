package io.quorate.harness.load;

/** Tracks how long all operations have been failing. Not thread-safe. */
final class FailureStreak {
  private long lastSuccess;
  private boolean failing;
  private long since;

  FailureStreak(long startNanos) {
    lastSuccess = startNanos;
  }

  void update(Interval interval) {
    if (interval.operations() > 0) {
      lastSuccess = interval.to();
      failing = false;
    } else if (!failing && interval.errors() > 0) {
      failing = true;
      since = Math.max(lastSuccess, interval.oldestFailure());
    }
  }

  /**
   * Returns the time since the first operation of the current failure streak started, or 0 if
   * operations are not failing.
   */
  long nanos(long now) {
    return failing ? now - since : 0;
  }
}
