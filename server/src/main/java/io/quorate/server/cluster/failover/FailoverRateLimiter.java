package io.quorate.server.cluster.failover;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Rate-limits fast failover (starting an election before the election timeout), to bound the effect
 * of false alarms. At most one early election is allowed per leader and term. Early elections
 * against the same leader process must also be at least {@link #MIN_INTERVAL} apart. Not
 * thread-safe.
 */
final class FailoverRateLimiter {
  static final Duration MIN_INTERVAL = Duration.ofSeconds(3);

  private record Start(long term, long incarnation, long nanos) {}

  private final Map<String, Start> lastStartByLeader = new HashMap<>();

  /**
   * Returns whether the rate limit allows starting an election before the election timeout. If it
   * does, the election is counted against the limit.
   */
  boolean tryAcquire(String leader, long term, long incarnation, long nowNanos) {
    Start last = lastStartByLeader.get(leader);
    boolean allowed =
        last == null
            || (term > last.term
                && (incarnation != last.incarnation
                    || nowNanos - last.nanos > MIN_INTERVAL.toNanos()));
    if (allowed) {
      lastStartByLeader.put(leader, new Start(term, incarnation, nowNanos));
    }
    return allowed;
  }
}
