package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Quorum and data loss calculations for primary-replica mode. Adapts {@link QuorumRules} to sets of
 * peer ids. All methods are pure functions.
 */
public final class QuorumCalculator {
  private QuorumCalculator() {}

  /**
   * The data loss that a promotion would cause.
   *
   * @param known the number of entries that reached the write quorum but are missing on all members
   *     that take part in the promotion
   * @param exact whether {@code known} is exact rather than a lower bound
   * @param mayLoseMore whether further entries may be lost, and the old primary may still be
   *     acknowledging writes
   * @param mayDiverge whether a competing promotion that is unaware of this one may have happened
   *     or may still happen
   */
  public record Loss(long known, boolean exact, boolean mayLoseMore, boolean mayDiverge) {
    /**
     * Returns whether the promotion is lossless and needs no operator approval. Equivalent to
     * {@link QuorumCalculator#canStartEpoch}.
     */
    public boolean isNone() {
      return known == 0 && exact && !mayLoseMore && !mayDiverge;
    }
  }

  /**
   * Returns whether the members that have persisted a log entry form a write quorum, so that the
   * entry may be applied, read and acknowledged.
   */
  public static boolean meetsWriteQuorum(ReplicaSet current, Set<String> persistedOn) {
    NodeNumbers numbers = new NodeNumbers(List.of(current));
    return QuorumRules.meetsWriteQuorum(numbers.of(current), numbers.of(persistedOn));
  }

  /**
   * Returns whether a new in-sync set is in effect. It is in effect once so many members have
   * stored it that any successful promotion would learn of it.
   *
   * <p>A change that drops unreachable members ({@link ReplicaSet#forced}) must reach the write
   * quorum of the remaining members. Such a change is also considered in effect once all remaining
   * members have stored it. This is safe because the primary proposes it only if the dropped
   * members cannot complete a promotion on their own.
   *
   * @param current the in-sync set in effect until then, or null if there is none
   * @param persistedOn the members that have persisted the entry with the new set
   */
  public static boolean isInEffect(
      ReplicaSet next, @Nullable ReplicaSet current, Set<String> persistedOn) {
    if (current == null) {
      return persistedOn.contains(next.primary());
    }
    if (next.forced()) {
      boolean allRemainingHaveIt =
          current.members().stream()
              .filter(next.members()::contains)
              .allMatch(persistedOn::contains);
      Set<String> unaware = new HashSet<>(current.members());
      unaware.removeAll(persistedOn);
      return meetsWriteQuorum(next, persistedOn)
          && (allRemainingHaveIt || !canStartEpoch(List.of(current), unaware));
    }
    NodeNumbers numbers = new NodeNumbers(List.of(current, next));
    return QuorumRules.isInEffect(
        numbers.of(next), List.of(numbers.of(current)), numbers.of(persistedOn));
  }

  /**
   * Returns whether the primary may serve a linearizable read.
   *
   * @param following the primary, and the replicas that confirmed after the read arrived that they
   *     still follow it
   */
  public static boolean isReadConfirmed(ReplicaSet current, Set<String> following) {
    NodeNumbers numbers = new NodeNumbers(List.of(current));
    return QuorumRules.isReadConfirmed(List.of(numbers.of(current)), numbers.of(following));
  }

  /**
   * Returns whether the sealed members (those that have stopped accepting entries for a promotion)
   * can start the next epoch without risking data loss.
   *
   * @param inDoubt the in-sync sets that may be in effect according to the most up-to-date log
   *     among those members, oldest first
   */
  public static boolean canStartEpoch(List<ReplicaSet> inDoubt, Set<String> sealed) {
    NodeNumbers numbers = new NodeNumbers(inDoubt);
    return QuorumRules.canStartEpoch(numbers.ofAll(inDoubt), numbers.of(sealed));
  }

  /**
   * Returns whether the cluster can switch directly to a new epoch in which the given voters elect
   * their leader. This is safe if every majority of those voters overlaps every set of members that
   * could complete a competing promotion. That always holds if a single member is added or removed
   * (Raft dissertation §4.1). If it does not hold, the cluster must first go through an epoch with
   * a fixed primary, which takes effect once enough members know of it ({@link #isInEffect}).
   *
   * @param inDoubt the in-sync sets that may be in effect, as for {@link #canStartEpoch}
   */
  public static boolean canStartWithElection(Set<String> voters, List<ReplicaSet> inDoubt) {
    Set<String> last = inDoubt.getLast().members();
    return inDoubt.stream()
        .allMatch(set ->
            set.elected()
                ? majoritiesIntersect(voters, set.members())
                : set.members().equals(last));
  }

  private static boolean majoritiesIntersect(Set<String> some, Set<String> others) {
    Set<String> all = new HashSet<>(some);
    all.addAll(others);
    return some.size() / 2 + others.size() / 2 + 2 > all.size();
  }

  /**
   * Returns the data loss that a promotion would cause if only the members in {@code sealed} took
   * part in it.
   *
   * @param inDoubt the in-sync sets that may be in effect, as for {@link #canStartEpoch}
   * @param best the last position in the most up-to-date log among those members
   * @param highWatermark the latest high watermark that any of those members has received
   */
  public static Loss lossOf(
      List<ReplicaSet> inDoubt, Set<String> sealed, TermIndex best, TermIndex highWatermark) {
    NodeNumbers numbers = new NodeNumbers(inDoubt);
    return QuorumRules.estimateLoss(
        numbers.ofAll(inDoubt), numbers.of(sealed), best, highWatermark);
  }

  /**
   * Returns the in-sync sets that may be in effect according to one member's log, oldest first.
   *
   * @param end the last position in that log
   * @param applied the last entry that the member was allowed to apply
   * @param logged the in-sync set in the member's applied state, followed by those in its unapplied
   *     log entries
   * @param voters the Raft voters: one set, or two during joint consensus
   */
  public static List<ReplicaSet> inDoubt(
      GroupSpec group,
      TermIndex end,
      TermIndex applied,
      List<ReplicaSet> logged,
      List<Set<String>> voters) {
    List<ReplicaSet> sets = new ArrayList<>();
    if (group.history() != null && TermHistory.epochOf(applied.term()) < group.epoch()) {
      if (lacksInheritedEntries(group.history(), end)) {
        // Also include the in-sync sets of earlier primaries. Entries that those primaries
        // acknowledged were replicated under their write quorums, so the current write quorum does
        // not tell which members have them.
        long since = TermHistory.epochOf(applied.term());
        logged.stream().filter(set -> set.epoch() >= since).forEach(sets::add);
      }
      if (!group.history().initialSet().forced()) {
        sets.addAll(group.history().previousSets());
      }
      // The in-sync set chosen at promotion is stored outside the log. Treat it as if it were the
      // new primary's first log entry.
      sets.add(group.history().initialSet());
    }
    logged.stream().filter(set -> set.epoch() == group.epoch()).forEach(sets::add);
    if (sets.isEmpty() || group.isElected()) {
      for (Set<String> voterSet : voters) {
        String any = voterSet.stream().sorted().findFirst().orElseThrow();
        sets.add(ReplicaSet.ofVoters(any, voterSet, false, group.epoch()));
      }
    }
    return sets.stream().distinct().toList();
  }

  /**
   * Returns whether a log that ends at {@code end} may lack some of the entries that the new
   * primary already had when it was promoted.
   */
  private static boolean lacksInheritedEntries(EpochHistory history, TermIndex end) {
    TermIndex start = history.startPosition();
    return !history.restored()
        && TermHistory.epochOf(end.term()) < history.initialSet().epoch()
        && (end.term() != start.term() || end.index() < start.index());
  }

  /**
   * Maps peer ids to the node numbers that {@link QuorumRules} uses. Non-members have no number and
   * are ignored.
   */
  private static final class NodeNumbers {
    /**
     * The value used as the primary's node number when the cluster elects its leader. The quorum
     * rules assume that the primary has every committed entry. With elections, no single member is
     * guaranteed to have them all, so no member is treated as the primary.
     */
    private static final int NO_PRIMARY = -1;

    private final List<String> members;

    NodeNumbers(List<ReplicaSet> sets) {
      // Reject an empty list, because any set of members would then count as a quorum.
      if (sets.isEmpty()) {
        throw new IllegalArgumentException("at least one in-sync set is required");
      }
      members = sets.stream().flatMap(set -> set.members().stream()).distinct().sorted().toList();
      if (members.size() >= Long.SIZE) {
        throw new IllegalArgumentException(
            members.size() + " members are too many; expected fewer than " + Long.SIZE);
      }
    }

    long of(Set<String> ids) {
      long nodes = 0;
      for (int i = 0; i < members.size(); i++) {
        nodes |= ids.contains(members.get(i)) ? QuorumRules.bit(i) : 0;
      }
      return nodes;
    }

    QuorumRules.Configuration of(ReplicaSet set) {
      int primary = set.elected() ? NO_PRIMARY : members.indexOf(set.primary());
      return new QuorumRules.Configuration(
          primary, of(set.members()), set.writeQuorum(), set.forced());
    }

    List<QuorumRules.Configuration> ofAll(List<ReplicaSet> sets) {
      return sets.stream().map(this::of).toList();
    }
  }
}
