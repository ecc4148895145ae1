package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.ElectionTimeout.Reason;
import java.time.Duration;

/**
 * Extends this node's election timeouts while it observes delays, so that a slow leader is not
 * mistaken for a failed one. Thread-safe.
 *
 * <p>As in phi accrual detection (Hayashibara et al., 2004), the timeout follows the observed
 * arrival of heartbeats. As in Lifeguard (Dadgar et al., 2018), a node that is slow itself also
 * suspects others more slowly. Unlike phi accrual detection, this class tracks the longest recent
 * delay instead of a distribution, because the delays of a busy machine have a long tail.
 *
 * <p>Each observation asks for a factor by which to multiply the configured timeouts. The highest
 * factor applies for {@link #HOLD}, and then halves every {@link #HALF_LIFE} until it is 1.
 */
final class AdaptiveElectionTimeout {
  static final Duration HOLD = Duration.ofSeconds(10);
  static final Duration HALF_LIFE = Duration.ofSeconds(10);

  /** The ratio of the minimum timeout to the longest recent delay. */
  static final int SAFETY_FACTOR = 6;

  /** The number of consecutive terms without a write after which each term doubles the timeouts. */
  private static final int TOLERATED_FAILED_TERMS = 2;

  /** The number of entries that a new leader commits even without client writes. */
  private static final long OWN_ENTRIES = 1;

  private record Peak(double factor, Reason reason, long nanos) {
    double factorAt(long nowNanos) {
      long decayNanos = nowNanos - nanos - HOLD.toNanos();
      return decayNanos <= 0
          ? factor
          : factor / Math.pow(2, decayNanos * 1.0 / HALF_LIFE.toNanos());
    }
  }

  private final ElectionTimeout configured;
  private final Duration heartbeatInterval;
  private final double maxFactor;
  private final Peak startup;
  private volatile Peak peak;

  /** The peak of all observations except late heartbeats. */
  private volatile Peak localPeak;

  @GuardedBy("this")
  private long heartbeatTerm = -1;

  @GuardedBy("this")
  private long heartbeatNanos;

  @GuardedBy("this")
  private long term = -1;

  @GuardedBy("this")
  private long commitIndexAtTermStart;

  @GuardedBy("this")
  private int failedTerms;

  @GuardedBy("this")
  private boolean hasReplicated;

  /**
   * Creates timeouts that are at their limit when the JVM starts.
   *
   * @param limit the highest value of the maximum timeout; if it equals the configured maximum, the
   *     timeouts are fixed
   * @param jvmStartNanos the {@link System#nanoTime} at which the JVM started
   */
  AdaptiveElectionTimeout(
      ElectionTimeout configured, Duration limit, Duration heartbeatInterval, long jvmStartNanos) {
    this.heartbeatInterval = heartbeatInterval;
    this.configured = configured;
    this.maxFactor = limit.toNanos() * 1.0 / configured.max().toNanos();
    this.startup = new Peak(maxFactor, Reason.STARTUP, jvmStartNanos);
    this.peak = startup;
    this.localPeak = startup;
  }

  /**
   * Records that something happened later than it should have. A delay that would exceed even the
   * longest timeouts is an outage rather than a sign of load, and is ignored.
   */
  void onDelay(Duration delay, Reason reason, long nowNanos) {
    double ratio = delay.toNanos() * 1.0 / configured.min().toNanos();
    if (ratio <= maxFactor) {
      raise(SAFETY_FACTOR * ratio, reason, nowNanos);
    }
  }

  /**
   * Records that this node leads or follows. The first time, a new JVM returns to the limit,
   * because its slowest work begins now, however long the start has taken.
   */
  synchronized void onReplication(long nowNanos) {
    if (!hasReplicated && startup.factorAt(nowNanos) > 1) {
      raise(maxFactor, Reason.STARTUP, nowNanos);
    }
    hasReplicated = true;
  }

  /** Records a time without contact between a leader and its followers that has ended. */
  void onSilence(Duration silence, long nowNanos) {
    if (silence.compareTo(heartbeatInterval) > 0) {
      onDelay(silence.minus(heartbeatInterval), Reason.LATE_HEARTBEATS, nowNanos);
    }
  }

  /**
   * Records a heartbeat or an append from the leader of the given term. The time since a previous
   * leader's last one is not a delay, because that leader may really have failed.
   */
  synchronized void onHeartbeat(long leaderTerm, long nowNanos) {
    if (leaderTerm == heartbeatTerm) {
      onSilence(Duration.ofNanos(nowNanos - heartbeatNanos), nowNanos);
    }
    if (leaderTerm >= heartbeatTerm) {
      heartbeatTerm = leaderTerm;
      heartbeatNanos = nowNanos;
    }
  }

  /**
   * Records the current term. The timeouts double while terms pass without a write, which happens
   * when each election starts before the previous leader could make progress.
   */
  synchronized void onTerm(long currentTerm, long commitIndex, long nowNanos) {
    if (term == currentTerm) {
      return;
    }
    boolean failed = term >= 0 && commitIndex - commitIndexAtTermStart <= OWN_ENTRIES;
    failedTerms = failed ? failedTerms + 1 : 0;
    term = currentTerm;
    commitIndexAtTermStart = commitIndex;
    if (failedTerms > TOLERATED_FAILED_TERMS) {
      raise(2 * Math.max(1, peak.factorAt(nowNanos)), Reason.FAILED_ELECTIONS, nowNanos);
    }
  }

  private synchronized void raise(double factor, Reason reason, long nowNanos) {
    double limited = Math.min(factor, maxFactor);
    if (limited >= peak.factorAt(nowNanos)) {
      peak = new Peak(limited, reason, nowNanos);
    }
    if (reason != Reason.LATE_HEARTBEATS && limited >= localPeak.factorAt(nowNanos)) {
      localPeak = new Peak(limited, reason, nowNanos);
    }
  }

  /** Returns the timeouts that apply at the given {@link System#nanoTime}. Does not block. */
  ElectionTimeout at(long nowNanos) {
    return at(peak, nowNanos);
  }

  /** Returns the timeouts that would apply if no heartbeat had been late. Does not block. */
  ElectionTimeout localAt(long nowNanos) {
    return at(localPeak, nowNanos);
  }

  private ElectionTimeout at(Peak last, long nowNanos) {
    double factor = last.factorAt(nowNanos);
    return factor <= 1
        ? configured
        : new ElectionTimeout(
            scale(configured.min(), factor), scale(configured.max(), factor), last.reason());
  }

  private static Duration scale(Duration timeout, double factor) {
    return Duration.ofMillis(Math.round(timeout.toMillis() * factor));
  }
}
