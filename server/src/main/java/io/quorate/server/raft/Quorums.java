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
 * Which members suffice, in a group with one primary: {@link QuorumRules} for sets of peer ids.
 * Pure functions.
 */
public final class Quorums {
  private Quorums() {}

  /**
   * What a takeover costs.
   *
   * @param known entries that were held and are in no sealed log
   * @param exact {@code known} is their number; else there are at least so many
   * @param more further entries may be lost, and the old primary may still be acknowledging
   * @param twin another takeover may have happened, or may happen, without knowing of this one
   */
  public record Loss(long known, boolean exact, boolean more, boolean twin) {
    /** Whether nobody has to accept anything: the same as {@link #mayFound}. */
    public boolean isNone() {
      return known == 0 && exact && !more && !twin;
    }
  }

  /** Whether an entry that these members have on disk may be applied, shown and acknowledged. */
  public static boolean isHeld(ReplicaSet now, Set<String> holders) {
    Numbers numbers = new Numbers(List.of(now));
    return QuorumRules.held(numbers.of(now), numbers.of(holders));
  }

  /**
   * Whether an entry that says who belongs to the group counts from now on: nobody can take over
   * without knowing of it. One that gave up members which could not be asked ({@link
   * ReplicaSet#forced}) must be held by those that are left. It also counts when all members that
   * stay have it: whoever gives members up makes sure that these cannot take over by themselves.
   *
   * @param now what counts until then; null = there was nothing before
   * @param holders who has the entry on disk
   */
  public static boolean isInForce(ReplicaSet next, @Nullable ReplicaSet now, Set<String> holders) {
    if (now == null) {
      return holders.contains(next.primary());
    }
    if (next.forced()) {
      boolean allThatStay =
          now.members().stream().filter(next.members()::contains).allMatch(holders::contains);
      Set<String> unaware = new HashSet<>(now.members());
      unaware.removeAll(holders);
      return isHeld(next, holders) && (allThatStay || !mayFound(List.of(now), unaware));
    }
    Numbers numbers = new Numbers(List.of(now, next));
    return QuorumRules.inForce(numbers.of(next), List.of(numbers.of(now)), numbers.of(holders));
  }

  /**
   * Whether the primary may answer a linearizable read.
   *
   * @param following the primary, and who said after the read arrived that it still follows
   */
  public static boolean isReadConfirmed(ReplicaSet now, Set<String> following) {
    Numbers numbers = new Numbers(List.of(now));
    return QuorumRules.readConfirmed(List.of(numbers.of(now)), numbers.of(following));
  }

  /**
   * Whether the sealed members may found the next epoch without accepted loss.
   *
   * @param inDoubt the configurations of the best sealed log that may count, oldest first
   */
  public static boolean mayFound(List<ReplicaSet> inDoubt, Set<String> sealed) {
    Numbers numbers = new Numbers(inDoubt);
    return QuorumRules.mayFound(numbers.ofAll(inDoubt), numbers.of(sealed));
  }

  /**
   * Whether an epoch may begin with an election: whoever could take over without knowing of it
   * needs a member of each majority of its voters. Always so where one member is added or removed
   * (Raft dissertation §4.1). Else a primary must come first, whose epoch counts once enough
   * members know of it ({@link #isInForce}).
   *
   * @param inDoubt as for {@link #mayFound}
   */
  public static boolean mayElect(Set<String> voters, List<ReplicaSet> inDoubt) {
    Set<String> last = inDoubt.getLast().members();
    return inDoubt.stream()
        .allMatch(
            each ->
                each.elected()
                    ? majoritiesMeet(voters, each.members())
                    : each.members().equals(last));
  }

  private static boolean majoritiesMeet(Set<String> some, Set<String> others) {
    Set<String> all = new HashSet<>(some);
    all.addAll(others);
    return some.size() / 2 + others.size() / 2 + 2 > all.size();
  }

  /**
   * What it costs if the sealed members found the next epoch.
   *
   * @param inDoubt as for {@link #mayFound}
   * @param best the last position of the best sealed log
   * @param heard the highest position that a sealed member was told is held
   */
  public static Loss lossOf(
      List<ReplicaSet> inDoubt, Set<String> sealed, TermIndex best, TermIndex heard) {
    Numbers numbers = new Numbers(inDoubt);
    return QuorumRules.lossStatement(numbers.ofAll(inDoubt), numbers.of(sealed), best, heard);
  }

  /**
   * Who may belong to a group, as one of its logs tells, oldest first.
   *
   * @param end of that log
   * @param applied the last entry that the member was told to apply
   * @param logged what the state says of it, and the log after that
   * @param voters as Raft has them: one set, or two while they change
   */
  public static List<ReplicaSet> inDoubt(
      GroupSpec group,
      TermIndex end,
      TermIndex applied,
      List<ReplicaSet> logged,
      List<Set<String>> voters) {
    List<ReplicaSet> sets = new ArrayList<>();
    if (group.lineage() != null && TermHistory.epochOf(applied.term()) < group.epoch()) {
      if (lacksBeginning(group.lineage(), end)) {
        // A later rule says nothing of entries that were held under an earlier one.
        long since = TermHistory.epochOf(applied.term());
        logged.stream().filter(set -> set.epoch() >= since).forEach(sets::add);
      }
      if (!group.lineage().founding().forced()) {
        sets.addAll(group.lineage().before());
      }
      sets.add(group.lineage().founding()); // as good as the first entry of its log
    }
    logged.stream().filter(set -> set.epoch() == group.epoch()).forEach(sets::add);
    if (sets.isEmpty() || group.isElected()) {
      for (Set<String> each : voters) {
        String any = each.stream().sorted().findFirst().orElseThrow();
        sets.add(ReplicaSet.electing(any, each, false, group.epoch()));
      }
    }
    return sets.stream().distinct().toList();
  }

  /** Whether a log that ends so may lack entries that the epoch has taken over from its founder. */
  private static boolean lacksBeginning(EpochHistory lineage, TermIndex end) {
    TermIndex begins = lineage.begins();
    return !lineage.restored()
        && TermHistory.epochOf(end.term()) < lineage.founding().epoch()
        && (end.term() != begins.term() || end.index() < begins.index());
  }

  /**
   * The members' numbers in {@link QuorumRules}. Whoever is no member has none, and does not count.
   */
  private static final class Numbers {
    /** Of a group that has no primary: its leader's log may lack what counts. */
    private static final int NOBODY = -1;

    private final List<String> members;

    Numbers(List<ReplicaSet> sets) {
      if (sets.isEmpty()) {
        throw new IllegalArgumentException("no configuration"); // mayFound would be true
      }
      members = sets.stream().flatMap(set -> set.members().stream()).distinct().sorted().toList();
      if (members.size() >= Long.SIZE) {
        throw new IllegalArgumentException(members.size() + " members, less than " + Long.SIZE);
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
      int primary = set.elected() ? NOBODY : members.indexOf(set.primary());
      return new QuorumRules.Configuration(primary, of(set.members()), set.rule(), set.forced());
    }

    List<QuorumRules.Configuration> ofAll(List<ReplicaSet> sets) {
      return sets.stream().map(this::of).toList();
    }
  }
}
