package io.quorate.server.raft.ratis;

/**
 * When a follower must be told of a commit that no new entry tells it of. Under load the next
 * append does; when nothing follows, an empty one does.
 *
 * <p>How long an append may still bring the news along is learned. Waiting longer spares an empty
 * append, with its answer, for each entry of callers who take more than {@value #LEAST_MS} ms to
 * come back; but callers who read on a follower what they wrote wait for the news before they write
 * again. So after a long wait in vain the next ones are short, and a long one is tried now and
 * then.
 *
 * <p>One per appender, used by its thread only but for {@link #notice}.
 */
final class CommitNotifier {
  static final long LEAST_MS = 2;
  static final long MOST_MS = 10;

  /** Short waits after a long one in vain: at first, and at most. */
  static final int FEWEST_BETWEEN = 16;

  static final int MOST_BETWEEN = 1024;

  private long told = -1;
  private long waiting = -1;
  private long waitingSinceNanos;

  /** When another thread noticed a commit first; 0 = none has since something was told. */
  private volatile long noticedNanos;

  private int between = FEWEST_BETWEEN;

  /** Short waits until the next long one; 0 = waits are long. */
  private int shortOnes = FEWEST_BETWEEN;

  /** How long nothing need be looked at after entries were sent. */
  long patienceMs() {
    return shortOnes > 0 ? LEAST_MS : MOST_MS;
  }

  /** Any thread: there is a commit that nothing under way tells of. */
  void notice(long nowNanos) {
    if (noticedNanos == 0) {
      noticedNanos = nowNanos;
    }
  }

  /**
   * An append with this commit index goes out for another reason.
   *
   * @param entries whether it has any, and is not a heartbeat
   */
  void sent(long commitIndex, boolean entries, long nowNanos) {
    boolean awaited =
        waiting > told
            && commitIndex >= waiting
            && nowNanos - waitingSinceNanos >= 1_000_000 * LEAST_MS;
    if (entries && awaited) { // which a short wait would have missed
      between = FEWEST_BETWEEN;
      shortOnes = 0;
    }
    told(commitIndex);
  }

  /** An empty append goes out because the news {@linkplain #isDue was due}. */
  void sentAlone(long commitIndex) {
    if (shortOnes > 0) {
      shortOnes--;
    } else {
      shortOnes = between;
      between = Math.min(MOST_BETWEEN, 2 * between);
    }
    told(commitIndex);
  }

  private void told(long commitIndex) {
    told = Math.max(told, commitIndex);
    noticedNanos = 0;
  }

  /** Whether an empty append must carry it now. */
  boolean isDue(long commitIndex, long nowNanos) {
    return isNews(commitIndex, nowNanos) && nowNanos - waitingSinceNanos >= patienceNanos();
  }

  /**
   * Milliseconds after which to ask again.
   *
   * @param most what the answer is at most; not positive when something else is overdue
   */
  long waitMs(long commitIndex, long nowNanos, long most) {
    if (most <= 0 || !isNews(commitIndex, nowNanos)) {
      return most;
    }
    long leftNanos = patienceNanos() - (nowNanos - waitingSinceNanos);
    return Math.clamp((leftNanos + 999_999) / 1_000_000, 0, most);
  }

  private long patienceNanos() {
    return 1_000_000 * patienceMs();
  }

  private boolean isNews(long commitIndex, long nowNanos) {
    if (commitIndex <= told) {
      return false;
    }
    if (waiting <= told) {
      waiting = commitIndex;
      long noticed = noticedNanos;
      waitingSinceNanos = noticed == 0 ? nowNanos : noticed;
    }
    return true;
  }
}
