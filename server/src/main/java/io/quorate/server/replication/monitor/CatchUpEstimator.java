package io.quorate.server.replication.monitor;

import java.util.OptionalLong;

/**
 * How long a replica needs until it has applied all that is committed, from the pace of both over
 * some seconds. For one thread.
 */
final class CatchUpEstimator {
  private static final double MEMORY_SECONDS = 3;

  /** Whoever could apply what it lacks in this time keeps up, however much is written. */
  private static final double AT_ONCE_SECONDS = 1;

  private long lookedAt;
  private long applied = -1;
  private long committed;
  private double appliedPerSecond;
  private double committedPerSecond;

  /**
   * Called every so often.
   *
   * @return milliseconds; empty = never at this pace, or not known yet
   */
  OptionalLong look(long nanos, long appliedNow, long committedNow) {
    double seconds = (nanos - lookedAt) / 1e9;
    if (applied >= 0 && seconds > 0) {
      double weight = 1 - Math.exp(-seconds / MEMORY_SECONDS);
      appliedPerSecond += weight * ((appliedNow - applied) / seconds - appliedPerSecond);
      committedPerSecond += weight * ((committedNow - committed) / seconds - committedPerSecond);
    }
    lookedAt = nanos;
    applied = appliedNow;
    committed = committedNow;
    long behind = committedNow - appliedNow;
    if (behind <= 0) {
      return OptionalLong.of(0);
    }
    double alone = behind / appliedPerSecond; // infinite while it stands still
    double needed =
        alone <= AT_ONCE_SECONDS ? alone : behind / (appliedPerSecond - committedPerSecond);
    return needed > 0 && needed < Long.MAX_VALUE / 1e6
        ? OptionalLong.of(Math.round(needed * 1000))
        : OptionalLong.empty();
  }
}
