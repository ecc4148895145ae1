package io.quorate.server.cluster.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.LeadershipIntent;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Stores the announcements that leaders send before they give up leadership, keyed by term. A later
 * announcement in the same term replaces the earlier one. Thread-safe.
 */
public final class StepDownAnnouncements {
  private static final int MAX_RETAINED = 32;

  @GuardedBy("this")
  private final TreeMap<Long, LeadershipIntent> byTerm = new TreeMap<>();

  /**
   * Stores a leader's announcement that it is about to give up leadership. The sender may be
   * another member or this node.
   */
  public synchronized void add(LeadershipIntent intent) {
    byTerm.put(intent.getTerm(), intent);
    if (byTerm.size() > MAX_RETAINED) {
      byTerm.pollFirstEntry();
    }
  }

  /**
   * Returns the previous leader's step-down announcement that led to the election in {@code term},
   * or empty if there is none or it was withdrawn.
   *
   * @param leaderTerm the latest term before {@code term} that is known to have had a leader;
   *     announcements from earlier terms are unrelated and ignored
   */
  synchronized Optional<LeadershipIntent> announcementBefore(long leaderTerm, long term) {
    if (leaderTerm >= term) {
      return Optional.empty();
    }
    Map.Entry<Long, LeadershipIntent> last = byTerm.lowerEntry(term);
    return Optional.ofNullable(last)
        .map(Map.Entry::getValue)
        .filter(intent -> intent.getTerm() >= leaderTerm && !intent.getTrigger().isEmpty());
  }
}
