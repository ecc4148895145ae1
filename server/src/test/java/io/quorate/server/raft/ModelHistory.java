package io.quorate.server.raft;

import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The rules about log histories in the terms of the model. The server implements them in {@link
 * EpochHistory} and {@link QuorumCalculator#inDoubt}, which {@link QuorumRulesAgreementTest}
 * compares with the model.
 */
final class ModelHistory {
  private ModelHistory() {}

  /**
   * A configuration (members and write quorum) as it appears in a log.
   *
   * @param followed whether the same primary appended another entry after it. That implies that the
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

  /**
   * Returns the configurations in a log that may be in effect, oldest first: the last one that is
   * known to have taken effect, and all later ones.
   */
  static List<Configuration> inDoubt(List<LoggedConfiguration> log) {
    int first = 0;
    for (int i = 0; i < log.size(); i++) {
      if (log.get(i).followed || log.get(i).configuration.forced()) {
        first = i;
      }
    }
    return log.stream().skip(first).map(LoggedConfiguration::configuration).toList();
  }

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
}
