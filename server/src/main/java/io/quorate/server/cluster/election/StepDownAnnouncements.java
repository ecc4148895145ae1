package io.quorate.server.cluster.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * Stores why leaders give up leadership, keyed by term: their own announcements, and the faults for
 * which followers replace them. A later announcement in the same term replaces the earlier one.
 * Thread-safe.
 */
public final class StepDownAnnouncements {
  private static final int MAX_RETAINED = 32;

  /** The triggers with which a healthy leader transfers its leadership. */
  static final Set<String> PLANNED =
      Set.of("transfer", "step_down", "drain", "stop", "remove", "demote");

  private record Received(LeadershipIntent intent, long nanos) {}

  @GuardedBy("this")
  private final TreeMap<Long, Received> byTerm = new TreeMap<>();

  /**
   * Stores a leader's announcement that it is about to give up leadership. The sender may be
   * another member or this node.
   */
  public synchronized void add(LeadershipIntent intent) {
    byTerm.put(intent.getTerm(), new Received(intent, System.nanoTime()));
    if (byTerm.size() > MAX_RETAINED) {
      byTerm.pollFirstEntry();
    }
  }

  /**
   * Throws {@code REFUSED} if a member has announced an isolation that has not ended yet. A restart
   * ends it early, which only the next leader can tell. The followers of a later term therefore
   * leave the check to that leader.
   */
  public void requireNoIsolation(Replicator replicator) {
    List<Received> all;
    synchronized (this) {
      all = List.copyOf(byTerm.values());
    }
    for (Received received : all) {
      long elapsedMs = (System.nanoTime() - received.nanos()) / 1_000_000;
      long remainingMs = received.intent().getIsolationMs() - elapsedMs;
      if (remainingMs > 0 && stillApplies(received.intent(), replicator)) {
        throw RequestException.refused(
            "%s is isolated by `quorate leader elect` for another %d s; retry afterward"
                .formatted(
                    replicator.membership().nameOf(received.intent().getNodeId()),
                    Math.ceilDiv(remainingMs, 1000)));
      }
    }
  }

  private static boolean stillApplies(LeadershipIntent isolation, Replicator replicator) {
    Leadership now = replicator.leadership();
    String node = isolation.getNodeId();
    return node.equals(replicator.self())
        || now.term() <= isolation.getTerm()
        || (now.isLeader() && replicator.matchIndex(node) <= 0);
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
    Map.Entry<Long, Received> last = byTerm.lowerEntry(term);
    return Optional.ofNullable(last)
        .map(entry -> entry.getValue().intent())
        .filter(intent -> intent.getTerm() >= leaderTerm && !intent.getTrigger().isEmpty());
  }

  /**
   * Returns the {@link System#nanoTime} at which the leader of the term stopped serving although
   * its heartbeats continued: when it announced a planned transfer, or when the fault began for
   * which it was replaced. Returns empty in all other cases.
   */
  synchronized OptionalLong stoppedServingNanos(long term) {
    Received received = byTerm.get(term);
    if (received != null && received.intent().getFaultMs() > 0) {
      return OptionalLong.of(received.nanos() - received.intent().getFaultMs() * 1_000_000);
    }
    return received == null
            || received.intent().getTarget().isEmpty()
            || !PLANNED.contains(received.intent().getTrigger())
        ? OptionalLong.empty()
        : OptionalLong.of(received.nanos());
  }
}
