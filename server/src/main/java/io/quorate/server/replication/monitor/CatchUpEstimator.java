package io.quorate.server.replication.monitor;

import java.util.OptionalLong;

/**
 * Estimates how long a replica needs to apply all committed entries, from its apply rate and the
 * commit rate over the last few seconds. Not thread-safe.
 */
final class CatchUpEstimator {
  private static final double SMOOTHING_SECONDS = 3;

  /**
   * A replica that could apply its backlog within this many seconds is considered to be keeping up,
   * regardless of the write rate.
   */
  private static final double KEEPING_UP_SECONDS = 1;

  private long lastSampleNanos;
  private long applied = -1;
  private long committed;
  private double appliedPerSecond;
  private double committedPerSecond;

  /**
   * Records a sample and returns the new estimate. Must be called periodically.
   *
   * @return the estimate in milliseconds, or empty if it is not known yet or the replica will never
   *     catch up at the current rates
   */
  OptionalLong update(long nanos, long appliedNow, long committedNow) {
    double seconds = (nanos - lastSampleNanos) / 1e9;
    if (applied >= 0 && seconds > 0) {
      double weight = 1 - Math.exp(-seconds / SMOOTHING_SECONDS);
      appliedPerSecond += weight * ((appliedNow - applied) / seconds - appliedPerSecond);
      committedPerSecond += weight * ((committedNow - committed) / seconds - committedPerSecond);
    }
    lastSampleNanos = nanos;
    applied = appliedNow;
    committed = committedNow;
    long behind = committedNow - appliedNow;
    if (behind <= 0) {
      return OptionalLong.of(0);
    }
    // The division yields infinity if the replica is stalled, in which case no estimate is
    // returned.
    double backlogSeconds = behind / appliedPerSecond;
    double needed =
        backlogSeconds <= KEEPING_UP_SECONDS
            ? backlogSeconds
            : behind / (appliedPerSecond - committedPerSecond);
    return needed > 0 && needed < Long.MAX_VALUE / 1e6
        ? OptionalLong.of(Math.round(needed * 1000))
        : OptionalLong.empty();
  }
}
