package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import java.util.List;

/*
 * The safety rules of primary-replica mode, as pure functions without I/O, clocks or state. The
 * rest of the server calls them through QuorumCalculator.
 *
 * A promotion seals members, which then reject all requests from lower epochs, and starts the next
 * epoch from the most up-to-date sealed log. isPromotionQuorum defines which sets of sealed
 * members are sufficient. The other rules are derived from it: a set of members blocks a promotion
 * if the remaining members are not a promotion quorum. A configuration is in effect once the
 * members that have stored it block every promotion that is unaware of it. A read is confirmed
 * once the members that still follow the primary block every promotion that the primary is unaware
 * of.
 *
 * Nodes are numbered from 0 to 63, and a set of nodes is a bit mask in a long.
 *
 * EpochModelTest checks these rules against all interleavings of events within small bounds. When
 * you change a rule, add an injected bug that shows why the rule is needed.
 */
final class QuorumRules {
  private QuorumRules() {}

  /**
   * The members and write quorum of a group. A configuration is a log entry: the first entry of
   * each epoch is one, and so is each later change.
   *
   * @param writeQuorum the number of members, including the primary, that must persist a write
   *     before it is acknowledged
   * @param forced whether an operator accepted data loss when this epoch started
   */
  record Configuration(int primary, long members, int writeQuorum, boolean forced) {}

  // ---- Promotion quorums ----

  /**
   * Returns whether the members in {@code sealed}, which have stopped accepting entries from the
   * old primary, are enough to promote a new primary. They are enough if no entry below the high
   * watermark can be lost and no competing promotion can succeed.
   */
  static boolean isPromotionQuorum(Configuration config, long sealed) {
    return intersectsWriteQuorums(config, sealed) && hasMajorityOfVotes(config, sealed);
  }

  /**
   * Returns whether every entry that reached the write quorum is stored on at least one of the
   * members that take part in a promotion ({@code sealed}). This is the case if the old primary
   * takes part, or if these members intersect every possible write quorum.
   */
  static boolean intersectsWriteQuorums(Configuration config, long sealed) {
    int replicas = Long.bitCount(config.members) - 1;
    return has(sealed, config.primary)
        || Long.bitCount(sealed & config.members) >= replicas - config.writeQuorum + 2;
  }

  /**
   * Returns whether the members that take part in a promotion ({@code sealed}) hold a majority of
   * the votes, which rules out a competing promotion. To keep the number of votes odd, the primary
   * has no vote if the number of members is even.
   */
  private static boolean hasMajorityOfVotes(Configuration config, long sealed) {
    boolean odd = Long.bitCount(config.members) % 2 == 1;
    long voters = odd ? config.members : config.members & ~bit(config.primary);
    return 2 * Long.bitCount(sealed & voters) > Long.bitCount(voters);
  }

  /**
   * Returns whether the members other than {@code nodes} are too few for a promotion under each of
   * the given configurations.
   */
  private static boolean blocksPromotion(List<Configuration> inDoubt, long nodes) {
    return inDoubt.stream()
        .noneMatch(candidate -> isPromotionQuorum(candidate, candidate.members & ~nodes));
  }

  // ---- Rules for the primary ----

  /**
   * Returns whether the nodes that have persisted a log entry form a write quorum, so that the
   * entry may be applied, read and acknowledged.
   */
  static boolean meetsWriteQuorum(Configuration config, long fsynced) {
    return has(fsynced, config.primary)
        && Long.bitCount(fsynced & config.members) >= config.writeQuorum;
  }

  /**
   * Returns whether the membership or write quorum change at the end of the primary's log is in
   * effect. A change is in effect once so many nodes have stored it that any promotion would learn
   * of it. Until then, the primary appends no further entries.
   *
   * @param before the earlier configurations that may still be in effect
   * @param fsynced the nodes that have persisted the configuration
   */
  static boolean isInEffect(Configuration last, List<Configuration> before, long fsynced) {
    return has(fsynced, last.primary) && (last.forced || blocksPromotion(before, fsynced));
  }

  /**
   * Returns whether the primary may serve a linearizable read.
   *
   * @param inDoubt the configurations in the primary's log that may be in effect
   * @param following the primary, and the replicas that confirmed after the read arrived that they
   *     still follow it
   */
  static boolean isReadConfirmed(List<Configuration> inDoubt, long following) {
    return blocksPromotion(inDoubt, following);
  }

  // ---- Rules for a promotion ----

  /**
   * Returns whether a node that has promised one ballot may accept a promotion attempt, or a
   * primary, with the requested ballot, as in Paxos.
   */
  static boolean accepts(Ballot promised, Ballot requested) {
    return requested.epoch() > promised.epoch() || requested.equals(promised);
  }

  /**
   * Returns whether the sealed members (those that have stopped accepting entries for a promotion)
   * can start the next epoch without risking data loss.
   *
   * @param inDoubt the configurations that may be in effect according to the most up-to-date log
   *     among those members
   */
  static boolean canStartEpoch(List<Configuration> inDoubt, long sealed) {
    return inDoubt.stream().allMatch(candidate -> isPromotionQuorum(candidate, sealed));
  }

  /**
   * Returns the data loss that a promotion would cause if only the members in {@code sealed} took
   * part in it.
   *
   * @param best the last position in the most up-to-date log among those members
   * @param highWatermark the latest high watermark that any of those members has received
   */
  static QuorumCalculator.Loss estimateLoss(
      List<Configuration> inDoubt, long sealed, TermIndex best, TermIndex highWatermark) {
    if (canStartEpoch(inDoubt, sealed)) {
      return new QuorumCalculator.Loss(0, true, false, false);
    }
    if (has(sealed, inDoubt.getLast().primary)
        && TermHistory.epochOf(highWatermark.term()) <= TermHistory.epochOf(best.term())) {
      return new QuorumCalculator.Loss(0, true, false, true);
    }
    long known =
        highWatermark.compareTo(best) > 0 ? Math.max(0, highWatermark.index() - best.index()) : 0;
    return new QuorumCalculator.Loss(known, highWatermark.term() == best.term(), true, true);
  }

  static long bit(int node) {
    return 1L << node;
  }

  static boolean has(long nodes, int node) {
    return (nodes & bit(node)) != 0;
  }
}
