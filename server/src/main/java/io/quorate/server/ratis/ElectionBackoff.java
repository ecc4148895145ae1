package io.quorate.server.ratis;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the multiplier for this node's election timeouts. The multiplier doubles while terms
 * pass without a commit, which happens on overloaded machines when each election starts before the
 * previous leader could make progress. All nodes observe the same terms, so they back off equally.
 * Under a stable leader the multiplier returns to 1 in steps. In addition, a node that is replaying
 * its log or is a witness waits twice as long, so that other nodes start an election first.
 */
final class ElectionBackoff {
  /**
   * How long the same leader must stay in place before the election timeout multiplier is halved.
   */
  static final Duration STABLE_PERIOD = Duration.ofSeconds(15);

  /**
   * The number of log entries that a new leader commits even without client writes. They do not
   * count as progress when deciding whether to extend the election timeouts.
   */
  private static final long OWN_ENTRIES = 1;

  private static final Logger LOG = LoggerFactory.getLogger(ElectionBackoff.class);

  // The Raft term seen at the previous poll. Accessed only by the polling thread.
  private long term = -1;
  private long commitIndexAtTermStart;
  private int termsWithoutProgress;
  private long stableSinceNanos;

  private volatile int multiplier = 1;

  /**
   * Updates the backoff and returns the multiplier for the election timeouts. Called every few
   * milliseconds, always from the same thread.
   *
   * @param currentTerm the current term
   * @param hasLeader whether a leader is known
   * @param defersToOthers whether this node should let other nodes start an election first
   */
  int poll(
      long currentTerm,
      long commitIndex,
      boolean hasLeader,
      boolean defersToOthers,
      long nowNanos) {
    if (term != currentTerm) {
      termsWithoutProgress =
          term >= 0 && commitIndex - commitIndexAtTermStart <= OWN_ENTRIES
              ? termsWithoutProgress + 1
              : 0;
      term = currentTerm;
      commitIndexAtTermStart = commitIndex;
      stableSinceNanos = nowNanos;
      int target = 1 << Math.clamp((termsWithoutProgress - 1) / 2, 0, 4);
      if (target > multiplier) {
        multiplier = target;
        LOG.warn(
            "{} consecutive terms without a committed write; temporarily multiplying election"
                + " timeouts by {}",
            termsWithoutProgress,
            multiplier);
      }
    } else if (!hasLeader) {
      stableSinceNanos = nowNanos;
    } else if (multiplier > 1 && nowNanos - stableSinceNanos >= STABLE_PERIOD.toNanos()) {
      multiplier /= 2;
      stableSinceNanos = nowNanos;
      LOG.info(
          "leadership is stable again; reducing the election timeout multiplier to {}", multiplier);
    }
    return defersToOthers ? 2 * multiplier : multiplier;
  }

  /**
   * Returns the factor by which election timeouts are currently extended. 1 means that the
   * configured timeouts apply. Thread-safe.
   */
  int multiplier() {
    return multiplier;
  }
}
