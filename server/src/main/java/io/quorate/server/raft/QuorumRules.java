package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/*
 * The decisions of a group with one primary: no I/O, no clock, no state. The rest of the server
 * asks `Holding`.
 *
 * A takeover seals members, which then refuse everything of lower epochs, and founds the next epoch
 * on the best sealed log. `mayTakeOver` says which sets of sealed members are enough. The other
 * rules are its mirror image: a set of members blocks a takeover when the other members are too few
 * for one. A configuration is in force once the members that have it block every takeover that does
 * not know of it. A read is confirmed once the members that still follow the primary block every
 * takeover that the primary does not know of.
 *
 * Nodes are numbers below 64. A set of nodes is a long with one bit for each.
 *
 * `EpochModelTest` tries these methods in all orders of events within small bounds. Whoever changes
 * a rule adds the planted bug that shows why the rule is there.
 */
final class QuorumRules {
  private QuorumRules() {}

  /**
   * Who belongs to the group. An entry of the log: the first one of each epoch, and one for each
   * later change.
   *
   * @param rule members that have a write on disk before it is acknowledged, the primary included
   * @param forced an operator accepted loss when this epoch was founded
   */
  record Configuration(int primary, long members, int rule, boolean forced) {}

  /**
   * A configuration in a log.
   *
   * @param followed a later entry of the same epoch exists: proof that the configuration came into
   *     force
   */
  record Logged(Configuration configuration, boolean followed) {}

  /**
   * How an epoch began.
   *
   * @param forced an operator accepted loss
   * @param dropped ids of the epochs that the operator gave up knowingly
   */
  record Founding(Ballot ballot, boolean forced, Set<String> dropped) {}

  /** Where a term begins in a log. The state keeps the marks of its whole history. */
  record Mark(Founding founding, long term, long first) {}

  // ---- Which sets of members are enough ----

  /**
   * Whether these sealed members suffice to found the next epoch: nothing held is lost, and no
   * second epoch can be founded.
   */
  static boolean mayTakeOver(Configuration now, long sealed) {
    return seesAllHeld(now, sealed) && excludesTwin(now, sealed);
  }

  /**
   * Whether some sealed log has every held entry: the log of the primary, or one of so many that
   * they include a member of each set that can hold an entry.
   */
  static boolean seesAllHeld(Configuration now, long sealed) {
    int replicas = Long.bitCount(now.members) - 1;
    return has(sealed, now.primary)
        || Long.bitCount(sealed & now.members) >= replicas - now.rule + 2;
  }

  /**
   * Whether these are more than half of the votes. The number of votes is odd: with an even number
   * of members the primary has none.
   */
  private static boolean excludesTwin(Configuration now, long sealed) {
    boolean odd = Long.bitCount(now.members) % 2 == 1;
    long voters = odd ? now.members : now.members & ~bit(now.primary);
    return 2 * Long.bitCount(sealed & voters) > Long.bitCount(voters);
  }

  /** Whether the other members are too few for a takeover, whichever configuration counts. */
  private static boolean block(List<Configuration> inDoubt, long nodes) {
    return inDoubt.stream().noneMatch(each -> mayTakeOver(each, each.members & ~nodes));
  }

  // ---- The primary ----

  /** Whether an entry on these disks may be applied, shown and acknowledged. */
  static boolean held(Configuration now, long fsynced) {
    return has(fsynced, now.primary) && Long.bitCount(fsynced & now.members) >= now.rule;
  }

  /**
   * Whether the configuration at the end of the primary's log is in force. Until then the primary
   * appends nothing after it.
   *
   * @param before {@link #inDoubt} of the log without this configuration
   * @param fsynced who has it on disk
   */
  static boolean inForce(Configuration last, List<Configuration> before, long fsynced) {
    return has(fsynced, last.primary) && (last.forced || block(before, fsynced));
  }

  /**
   * Whether the primary may answer a linearizable read.
   *
   * @param inDoubt of the primary's own log
   * @param following the primary, and who said after the read arrived that it still follows
   */
  static boolean readConfirmed(List<Configuration> inDoubt, long following) {
    return block(inDoubt, following);
  }

  // ---- A takeover ----

  /** Whether a node that is promised to one ballot may seal for, or follow, another. */
  static boolean accepts(Ballot promised, Ballot asked) {
    return asked.epoch() > promised.epoch() || asked.equals(promised);
  }

  /**
   * The configurations of a log that may count, oldest first: the last one that is known to have
   * come into force, and all after it.
   */
  static List<Configuration> inDoubt(List<Logged> log) {
    int first = 0;
    for (int i = 0; i < log.size(); i++) {
      if (log.get(i).followed || log.get(i).configuration.forced) {
        first = i;
      }
    }
    return log.stream().skip(first).map(Logged::configuration).toList();
  }

  /**
   * Whether the sealed members may found the next epoch without accepted loss.
   *
   * @param inDoubt of the best sealed log
   */
  static boolean mayFound(List<Configuration> inDoubt, long sealed) {
    return inDoubt.stream().allMatch(each -> mayTakeOver(each, sealed));
  }

  /**
   * What a takeover costs, before it happens.
   *
   * @param best the last position of the best sealed log
   * @param heard the highest position that a sealed member was told is held
   */
  static Quorums.Loss lossStatement(
      List<Configuration> inDoubt, long sealed, TermIndex best, TermIndex heard) {
    if (mayFound(inDoubt, sealed)) {
      return new Quorums.Loss(0, true, false, false);
    }
    if (has(sealed, inDoubt.getLast().primary)
        && TermHistory.epochOf(heard.term()) <= TermHistory.epochOf(best.term())) {
      return new Quorums.Loss(0, true, false, true);
    }
    long known = heard.compareTo(best) > 0 ? Math.max(0, heard.index() - best.index()) : 0;
    return new Quorums.Loss(known, heard.term() == best.term(), true, true);
  }

  // ---- Two histories meet ----

  /** The last index that two logs share. A returning member exports what it has beyond. */
  static long splitFor(List<Mark> mine, long myLast, List<Mark> theirs, long theirLast) {
    int common = common(mine, theirs);
    long myEnd = common < mine.size() ? mine.get(common).first - 1 : myLast;
    long theirEnd = common < theirs.size() ? theirs.get(common).first - 1 : theirLast;
    return Math.min(myEnd, theirEnd);
  }

  /**
   * Whether an operator has to choose: each history has an epoch that the other lacks, and one of
   * these was founded by force.
   */
  static boolean conflict(List<Mark> mine, List<Mark> theirs) {
    int common = common(mine, theirs);
    List<Founding> my = foundings(mine, common, theirs);
    List<Founding> their = foundings(theirs, common, mine);
    return !my.isEmpty()
        && !their.isEmpty()
        && (my.stream().anyMatch(Founding::forced) || their.stream().anyMatch(Founding::forced));
  }

  /** How many marks two histories share. */
  private static int common(List<Mark> mine, List<Mark> theirs) {
    int i = 0;
    while (i < mine.size() && i < theirs.size() && mine.get(i).equals(theirs.get(i))) {
      i++;
    }
    return i;
  }

  /** The epochs that begin after the common marks, less those that the other history gave up. */
  private static List<Founding> foundings(List<Mark> history, int common, List<Mark> other) {
    List<Founding> found = new ArrayList<>();
    for (int i = common; i < history.size(); i++) {
      Founding founding = history.get(i).founding;
      boolean begins = i == 0 || !history.get(i - 1).founding.equals(founding);
      String id = founding.ballot.id();
      if (begins && other.stream().noneMatch(mark -> mark.founding.dropped.contains(id))) {
        found.add(founding);
      }
    }
    return found;
  }

  static long bit(int node) {
    return 1L << node;
  }

  static boolean has(long nodes, int node) {
    return (nodes & bit(node)) != 0;
  }
}
