package io.quorate.server.raft;

import java.time.Duration;
import java.util.Locale;

/**
 * The range from which a node currently chooses its election timeouts.
 *
 * @param reason why the range has this length
 */
public record ElectionTimeout(Duration min, Duration max, Reason reason) {
  /** The observation that determines the timeouts. */
  public enum Reason {
    /** Nothing requires more than the configured timeouts. */
    CONFIGURED,
    /** The JVM has started recently, so it is still loading and compiling code. */
    STARTUP,
    /** The node's threads had to wait for a CPU, or its process was paused. */
    SCHEDULING_DELAY,
    /** The garbage collector paused the node. */
    GARBAGE_COLLECTION,
    /** The leader's heartbeats, or the replies of the majority, arrived late. */
    LATE_HEARTBEATS,
    /** Several terms in a row ended without a committed write. */
    FAILED_ELECTIONS;

    /** Returns the name that the status, the metrics and the log use. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the middle of the range. */
  public Duration mean() {
    return min.plus(max).dividedBy(2);
  }
}
