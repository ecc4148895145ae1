package io.quorate.server.raft;

import io.quorate.proto.v1.NodeStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.function.LongSupplier;

/**
 * Orders the voters that could succeed the leader, best first. Every node computes the same order
 * from the same reports. Raft's rule on logs comes before this order in an election.
 *
 * @param id the voter's peer ID, which breaks ties
 * @param priority see {@link ElectionPriority}
 * @param hasBacklog whether the voter must apply many entries before it can serve as the leader
 * @param recentStartMs when the voter started, in milliseconds since the Unix epoch, or 0 if it has
 *     run long enough to compile its code and fill its caches. An uptime would differ in each
 *     report, so that two voters could each consider themselves the best
 */
public record SuccessorRank(String id, int priority, boolean hasBacklog, long recentStartMs)
    implements Comparable<SuccessorRank> {
  /** The most entries that a healthy follower leaves unapplied while it batches them. */
  public static final long BACKLOG_ENTRIES = 100;

  private static final Duration WARM_AFTER = Duration.ofMinutes(5);

  private static final Comparator<SuccessorRank> BEST_FIRST =
      Comparator.comparingInt(SuccessorRank::priority)
          .thenComparing(SuccessorRank::hasBacklog)
          .thenComparingLong(SuccessorRank::recentStartMs)
          .thenComparing(SuccessorRank::id, Comparator.reverseOrder());

  /** Returns the rank of a voter with the given status, while the leader is at a commit index. */
  public static SuccessorRank of(String id, NodeStatus status, long commitIndex) {
    return new SuccessorRank(
        id,
        ElectionPriority.of(status.getPriority()),
        commitIndex - status.getAppliedIndex() > BACKLOG_ENTRIES,
        status.getRecentStartMs());
  }

  /** Returns the source of {@link #recentStartMs} for a voter that starts now. */
  public static LongSupplier startingNow() {
    long startMs = System.currentTimeMillis();
    long startNanos = System.nanoTime();
    return () -> System.nanoTime() - startNanos < WARM_AFTER.toNanos() ? startMs : 0;
  }

  /** Returns why this voter comes before another, as a phrase for a log message. */
  public String advantageOver(SuccessorRank other) {
    if (priority != other.priority) {
      return "has the best election priority";
    }
    if (hasBacklog != other.hasBacklog) {
      return "has applied its log";
    }
    return recentStartMs != other.recentStartMs ? "has been running longest" : "has the highest ID";
  }

  @Override
  public int compareTo(SuccessorRank other) {
    return BEST_FIRST.compare(this, other);
  }
}
