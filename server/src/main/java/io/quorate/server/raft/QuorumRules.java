package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/*
 * The safety rules of primary-replica mode, as pure functions without I/O, clocks or state. The
 * rest of the server calls them through Quorums.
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

  /**
   * A configuration (members and write quorum) as it appears in a log.
   *
   * @param followed whether the same primary appended another entry after it. That proves that the
   *     configuration took effect, because a primary appends nothing until then.
   */
  record LoggedConfiguration(Configuration configuration, boolean followed) {}

  /**
   * Describes the promotion that started an epoch (the tenure of a primary).
   *
   * @param forced whether an operator accepted data loss
   * @param dropped the ids of the epochs that the operator chose to discard
   */
  record EpochStart(Ballot ballot, boolean forced, Set<String> dropped) {}

  /**
   * The index of the first log entry of a term. The state machine retains one such record for every
   * term in its history.
   */
  record TermStart(EpochStart epochStart, long term, long first) {}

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
   * @param before the earlier configurations that may still be in effect, as returned by {@link
   *     #inDoubt}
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
   * Returns the configurations in a log that may be in effect, oldest first: the last one that is
   * known to have taken effect, and all later ones.
   */
  static List<Configuration> inDoubt(List<LoggedConfiguration> log) {
    int first = 0;
    for (int i = 0; i < log.size(); i++) {
      if (log.get(i).followed || log.get(i).configuration.forced) {
        first = i;
      }
    }
    return log.stream().skip(first).map(LoggedConfiguration::configuration).toList();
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

  // ---- Diverged histories ----

  /**
   * Returns the last index that two logs have in common. A member that rejoins the cluster saves
   * its entries after that index to rollback files.
   */
  static long lastCommonIndex(
      List<TermStart> mine, long myLast, List<TermStart> theirs, long theirLast) {
    int common = commonPrefixLength(mine, theirs);
    long myEnd = common < mine.size() ? mine.get(common).first - 1 : myLast;
    long theirEnd = common < theirs.size() ? theirs.get(common).first - 1 : theirLast;
    return Math.min(myEnd, theirEnd);
  }

  /**
   * Returns whether two logs have diverged so that an operator must choose which one to keep. This
   * is the case if each contains an epoch (the tenure of a primary) that the other lacks, and at
   * least one of those epochs started with a forced promotion.
   */
  static boolean isConflict(List<TermStart> mine, List<TermStart> theirs) {
    int common = commonPrefixLength(mine, theirs);
    List<EpochStart> myEpochs = epochsAfter(mine, common, theirs);
    List<EpochStart> theirEpochs = epochsAfter(theirs, common, mine);
    return !myEpochs.isEmpty()
        && !theirEpochs.isEmpty()
        && (myEpochs.stream().anyMatch(EpochStart::forced)
            || theirEpochs.stream().anyMatch(EpochStart::forced));
  }

  /**
   * Returns how many leader terms two logs have in common, counting from the oldest term up to the
   * point where the logs diverge.
   */
  private static int commonPrefixLength(List<TermStart> mine, List<TermStart> theirs) {
    int i = 0;
    while (i < mine.size() && i < theirs.size() && mine.get(i).equals(theirs.get(i))) {
      i++;
    }
    return i;
  }

  /**
   * Returns the epochs that one log contains after the point where it diverged from another. Epochs
   * that an operator explicitly discarded in the other log are omitted.
   */
  private static List<EpochStart> epochsAfter(
      List<TermStart> history, int common, List<TermStart> other) {
    List<EpochStart> epochs = new ArrayList<>();
    for (int i = common; i < history.size(); i++) {
      EpochStart epochStart = history.get(i).epochStart;
      boolean begins = i == 0 || !history.get(i - 1).epochStart.equals(epochStart);
      String id = epochStart.ballot.id();
      if (begins
          && other.stream().noneMatch(termStart -> termStart.epochStart.dropped.contains(id))) {
        epochs.add(epochStart);
      }
    }
    return epochs;
  }

  static long bit(int node) {
    return 1L << node;
  }

  static boolean has(long nodes, int node) {
    return (nodes & bit(node)) != 0;
  }
}
