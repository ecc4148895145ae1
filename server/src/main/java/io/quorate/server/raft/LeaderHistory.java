package io.quorate.server.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Records the known leader of each recent term, and the timeline of the last election that this
 * node won: its last contact with the previous leader, and when it became a candidate, was elected
 * and was ready. Thread-safe.
 *
 * <p>Leaders are reported by Ratis and by other voters rather than sampled, because a sample may
 * pair one term's leader with the next term. The other timestamps are sampled, so they are accurate
 * to about 25 ms. Timestamps are {@link System#nanoTime} values, and 0 means that the event did not
 * happen.
 */
public final class LeaderHistory {

  /** The maximum number of terms whose leaders are retained. */
  private static final int MAX_TERMS = 64;

  /**
   * A term and its leader.
   *
   * @param leader the leader's peer id, or an empty string if no leader is known
   */
  public record LeaderTerm(long term, String leader) {
    public static final LeaderTerm UNKNOWN = new LeaderTerm(0, "");
  }

  /**
   * An election that this node won.
   *
   * @param before the most recent known leader before the election, which may be this node
   * @param lastContactNanos the time of the last contact with that leader
   * @param inheritedEntries the number of entries in this node's log that it did not know to be
   *     committed when it was elected
   */
  public record WonElection(
      long term,
      LeaderTerm before,
      long lastContactNanos,
      long candidateSinceNanos,
      long electedNanos,
      long readyNanos,
      long inheritedEntries) {
    static final WonElection NONE = new WonElection(0, LeaderTerm.UNKNOWN, 0, 0, 0, 0, -1);

    private WonElection ready(long nanos) {
      return new WonElection(
          term,
          before,
          lastContactNanos,
          candidateSinceNanos,
          electedNanos,
          nanos,
          inheritedEntries);
    }
  }

  private final String self;
  private final Supplier<Optional<Duration>> sinceLeaderContact;
  private final LongSupplier uncommitted;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final TreeMap<Long, String> leaders = new TreeMap<>();

  @GuardedBy("this")
  private long leaderContactNanos;

  @GuardedBy("this")
  private long candidateSinceNanos;

  private volatile WonElection last = WonElection.NONE;
  private volatile LeadershipEnd end = new LeadershipEnd(0, 0);

  private record LeadershipEnd(long term, long nanos) {}

  /**
   * Creates an empty history.
   *
   * @param sinceLeaderContact a supplier of the time since a follower's last contact with the
   *     leader
   * @param uncommitted a supplier of the number of local log entries that are not known to be
   *     committed
   */
  public LeaderHistory(
      String self,
      Supplier<Optional<Duration>> sinceLeaderContact,
      LongSupplier uncommitted,
      LongSupplier nanoTime) {
    this.self = self;
    this.sinceLeaderContact = sinceLeaderContact;
    this.uncommitted = uncommitted;
    this.nanoTime = nanoTime;
  }

  /** Returns the last election that this node won. */
  public WonElection last() {
    return last;
  }

  /**
   * Returns when this node was first observed to have lost leadership of the term, or 0 if it is
   * still the leader or the time is no longer recorded.
   */
  public long endNanos(long term) {
    LeadershipEnd known = end;
    return known.term() == term ? known.nanos() : 0;
  }

  /**
   * Returns the start of the time window in which to look for stalls that could explain why this
   * node lost leadership in the given term. The window covers the duration {@code before} that
   * precedes the loss of leadership, but never starts before the node was elected.
   */
  public long stallWindowStartNanos(long term, Duration before) {
    long ended = endNanos(term);
    long from = (ended == 0 ? nanoTime.getAsLong() : ended) - before.toNanos();
    WonElection won = last;
    return won.term() == term ? Math.max(from, won.electedNanos()) : from;
  }

  /** Returns the most recent known leader of any term before the given one. */
  public synchronized LeaderTerm before(long term) {
    Map.Entry<Long, String> entry = leaders.lowerEntry(term);
    return entry == null ? LeaderTerm.UNKNOWN : new LeaderTerm(entry.getKey(), entry.getValue());
  }

  /** Returns the known leaders of the terms strictly between the two given terms, oldest first. */
  public synchronized List<LeaderTerm> between(long after, long before) {
    return after + 1 >= before
        ? List.of()
        : leaders.subMap(after + 1, before).entrySet().stream()
            .map(entry -> new LeaderTerm(entry.getKey(), entry.getValue()))
            .toList();
  }

  /**
   * Samples this node's Raft role in order to record when each phase of an election began. Called
   * periodically.
   */
  public synchronized void poll(Consensus replicator) {
    Leadership now = replicator.leadership();
    recordEndOfLeadership(now.isLeader() ? now.term() : 0);
    switch (now.role()) {
      case FOLLOWER, LEARNER -> {
        if (!now.leader().isEmpty() && !now.leader().equals(self)) {
          candidateSinceNanos = 0;
          sinceLeaderContact
              .get()
              .ifPresent(since ->
                  leaderContactNanos =
                      Math.max(leaderContactNanos, nanoTime.getAsLong() - since.toNanos()));
        }
      }
      case CANDIDATE -> {
        if (candidateSinceNanos == 0) {
          candidateSinceNanos = nanoTime.getAsLong();
        }
      }
      case LEADER -> {
        // Ratis switches the role to leader before it sends the leader-change notification. Wait
        // for the notification; otherwise this node would be recorded as its own predecessor.
        if (now.term() == last.term() && last.readyNanos() != 0) {
          leaderContactNanos = nanoTime.getAsLong();
          candidateSinceNanos = 0;
        }
      }
      case NONE -> {}
    }
  }

  /** Records that Ratis has reported the leader of the current term, which may be this node. */
  public synchronized void onLeaderChanged(String leader, long term) {
    if (leader.equals(self)) {
      onElected(term);
    } else if (term > 0) {
      candidateSinceNanos = 0;
      recordLeader(leader, term);
    }
  }

  /**
   * Records a leader that another voter reported, unless the leader of that term is already known.
   */
  public synchronized void onLeaderReported(LeaderTerm reported) {
    if (!leaders.containsKey(reported.term())) {
      recordLeader(reported.leader(), reported.term());
    }
  }

  @GuardedBy("this")
  private void recordLeader(String leader, long term) {
    leaders.put(term, leader);
    if (leaders.size() > MAX_TERMS) {
      leaders.pollFirstEntry();
    }
  }

  @GuardedBy("this")
  private void recordEndOfLeadership(long currentLeaderTerm) {
    long wonTerm = last.term();
    if (wonTerm != 0 && wonTerm != currentLeaderTerm && end.term() != wonTerm) {
      end = new LeadershipEnd(wonTerm, nanoTime.getAsLong());
    }
  }

  @GuardedBy("this")
  private void onElected(long term) {
    recordEndOfLeadership(term);
    long now = nanoTime.getAsLong();
    last =
        new WonElection(
            term,
            before(term),
            leaderContactNanos,
            candidateSinceNanos == 0 ? now : candidateSinceNanos,
            now,
            0,
            uncommitted.getAsLong());
    recordLeader(self, term);
  }

  public synchronized void ready() {
    last = last.ready(nanoTime.getAsLong());
  }
}
