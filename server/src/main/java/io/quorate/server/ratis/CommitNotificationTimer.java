package io.quorate.server.ratis;

/**
 * Decides when the leader must send an empty AppendEntries request to notify a follower of a new
 * commit index. Under load the next regular append carries the commit index, so an empty one is
 * needed only when no entry follows.
 *
 * <p>The delay before the empty append is adaptive. A long delay saves one empty append and its
 * reply per entry when clients take more than {@value #MIN_DELAY_MS} ms to send their next write.
 * However, clients that read their own writes on a follower wait for the notification before they
 * write again. So after a long delay in which no entry arrived, the next delays are short, and a
 * long one is retried periodically.
 *
 * <p>There is one instance per log appender. Only the appender's thread uses it, except for {@link
 * #onCommit}, {@link #expedite} and {@link #isExpedited}.
 */
final class CommitNotificationTimer {
  static final long MIN_DELAY_MS = 2;
  static final long MAX_DELAY_MS = 10;

  /**
   * The minimum number of commit notifications for which the leader falls back to a short delay.
   * The leader delays each notification in the hope that a new entry will carry the commit index,
   * and falls back when a long delay passes without one. The number doubles with each fallback, up
   * to {@link #MAX_SHORT_DELAYS}.
   */
  static final int MIN_SHORT_DELAYS = 16;

  static final int MAX_SHORT_DELAYS = 1024;

  private volatile long notifiedIndex = -1;
  private volatile long expeditedIndex = -1;
  private long pendingIndex = -1;
  private long pendingSinceNanos;

  /**
   * The time at which the leader first noticed a commit index that it has not sent to the follower
   * yet, or 0 if there is none. It is set by threads other than the log appender.
   */
  private volatile long observedNanos;

  private int nextShortDelays = MIN_SHORT_DELAYS;

  /**
   * How many more commit notifications wait only briefly for a new entry to carry them, before the
   * long delay is tried again. 0 means that the long delay is in use.
   */
  private int shortDelaysLeft = MIN_SHORT_DELAYS;

  /**
   * Returns how long the leader waits for another entry to carry the new commit index, before it
   * sends that index in an empty AppendEntries request. The replication thread can sleep this long
   * after sending entries.
   */
  long delayMs() {
    return shortDelaysLeft > 0 ? MIN_DELAY_MS : MAX_DELAY_MS;
  }

  /**
   * Records that the commit index has advanced and that no in-flight request carries it to the
   * follower. Thread-safe.
   */
  void onCommit(long nowNanos) {
    if (observedNanos == 0) {
      observedNanos = nowNanos;
    }
  }

  /**
   * Records that a regular append or heartbeat is carrying the given commit index to the follower.
   *
   * @param hasEntries whether the request contains entries, as opposed to being a heartbeat
   */
  void onAppendSent(long commitIndex, boolean hasEntries, long nowNanos) {
    boolean outlastedShortDelay =
        pendingIndex > notifiedIndex
            && commitIndex >= pendingIndex
            && nowNanos - pendingSinceNanos >= 1_000_000 * MIN_DELAY_MS;
    // Waiting longer for new entries paid off: with the short delay, the leader would already have
    // sent the commit index in an extra, empty request.
    if (hasEntries && outlastedShortDelay) {
      nextShortDelays = MIN_SHORT_DELAYS;
      shortDelaysLeft = 0;
    }
    markNotified(commitIndex);
  }

  /**
   * Records that the leader is sending an empty AppendEntries request only to tell the follower the
   * new commit index (see {@link #isDue}).
   */
  void onEmptyAppendSent(long commitIndex) {
    if (shortDelaysLeft > 0) {
      shortDelaysLeft--;
    } else {
      shortDelaysLeft = nextShortDelays;
      nextShortDelays = Math.min(MAX_SHORT_DELAYS, 2 * nextShortDelays);
    }
    markNotified(commitIndex);
  }

  private void markNotified(long commitIndex) {
    if (commitIndex > notifiedIndex) {
      notifiedIndex = commitIndex;
    }
    observedNanos = 0;
  }

  /** Returns whether the commit index must be sent to the follower in an empty append now. */
  boolean isDue(long commitIndex, long nowNanos) {
    return isPending(commitIndex, nowNanos) && nowNanos - pendingSinceNanos >= delayNanos();
  }

  /**
   * Returns the number of milliseconds to wait before calling {@link #isDue} again.
   *
   * @param maxMs the upper bound for the result; zero or negative if other work is already overdue
   */
  long waitMs(long commitIndex, long nowNanos, long maxMs) {
    if (maxMs <= 0 || !isPending(commitIndex, nowNanos)) {
      return maxMs;
    }
    long leftNanos = delayNanos() - (nowNanos - pendingSinceNanos);
    return Math.clamp((leftNanos + 999_999) / 1_000_000, 0, maxMs);
  }

  /** Removes the delay until the follower has been sent the given commit index. */
  void expedite(long commitIndex) {
    expeditedIndex = commitIndex;
  }

  boolean isExpedited() {
    return expeditedIndex > notifiedIndex;
  }

  private long delayNanos() {
    return isExpedited() ? 0 : 1_000_000 * delayMs();
  }

  private boolean isPending(long commitIndex, long nowNanos) {
    if (commitIndex <= notifiedIndex) {
      return false;
    }
    if (pendingIndex <= notifiedIndex) {
      pendingIndex = commitIndex;
      long observed = observedNanos;
      pendingSinceNanos = observed == 0 ? nowNanos : observed;
    }
    return true;
  }
}
