package io.quorate.server.raft.ratis;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many times longer than configured this node's election time-outs are. They double while terms
 * pass in which nothing is committed: on machines that are too busy, each election begins before
 * the last leader has had its turn. Every node counts the same terms, so all wait alike. Calm
 * brings the configured ones back, step by step. Apart from that a node that still replays, or is a
 * witness, lets others stand first.
 */
final class ElectionBackoff {
  static final int MOST = 16;

  /** Under one leader, after which half of the patience is given up. */
  static final Duration CALM = Duration.ofSeconds(15);

  /** A new leader's own first entry commits nothing that anybody has asked for. */
  private static final long OWN_ENTRIES = 1;

  private static final Logger LOG = LoggerFactory.getLogger(ElectionBackoff.class);

  // Only touched by the thread that looks.
  private long term = -1;
  private long committedBefore;
  private int fruitless;
  private long calmSinceNanos;

  private volatile int unrest = 1;

  /** Called every few milliseconds, always by the same thread; answers the factor. */
  int look(long now, long commitIndex, boolean led, boolean waits, long nowNanos) {
    if (term != now) {
      fruitless = term >= 0 && commitIndex - committedBefore <= OWN_ENTRIES ? fruitless + 1 : 0;
      term = now;
      committedBefore = commitIndex;
      calmSinceNanos = nowNanos;
      int wanted = 1 << Math.clamp((fruitless - 1) / 2, 0, 4);
      if (wanted > unrest) {
        unrest = wanted;
        LOG.warn(
            "{} terms in a row have passed without a write: election time-outs are {} times as long"
                + " for now",
            fruitless,
            unrest);
      }
    } else if (!led) {
      calmSinceNanos = nowNanos;
    } else if (unrest > 1 && nowNanos - calmSinceNanos >= CALM.toNanos()) {
      unrest /= 2;
      calmSinceNanos = nowNanos;
      LOG.info("leaders last again: election time-outs are {} times as long", unrest);
    }
    return waits ? 2 * unrest : unrest;
  }

  /** 1 = as configured. Any thread. */
  int unrest() {
    return unrest;
  }
}
