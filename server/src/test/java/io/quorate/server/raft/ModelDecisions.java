package io.quorate.server.raft;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.ModelInvariants.Violation;
import io.quorate.server.raft.ModelState.Node;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Applies the production safety rules ({@link QuorumRules}) to the states of the model ({@link
 * EpochModel}). If a test has injected a bug, the corresponding rule is deliberately weakened.
 */
final class ModelDecisions {
  static final int CONFLICT = -1;

  private final InjectedBug bug;
  private final List<Ballot> ballots;

  ModelDecisions(InjectedBug bug, List<Ballot> ballots) {
    this.bug = bug;
    this.ballots = ballots;
  }

  boolean accepts(int promised, int requested) {
    return QuorumRules.accepts(ballots.get(promised), ballots.get(requested));
  }

  boolean canStartEpoch(ModelLog best, long sealed) {
    return switch (bug) {
      case NO_MAJORITY -> intersectsWriteQuorums(best, sealed);
      case OLD_CONFIGURATION -> QuorumRules.isPromotionQuorum(best.prefix(1).configuration, sealed);
      default -> QuorumRules.canStartEpoch(best.inDoubt, sealed);
    };
  }

  boolean isMoreUpToDate(ModelLog a, ModelLog b) {
    boolean byLength =
        bug == InjectedBug.ORDER_BY_INDEX
            || (bug == InjectedBug.ORDER_WITHOUT_TERM && a.ballot == b.ballot);
    return byLength ? a.length > b.length : a.position.compareTo(b.position) > 0;
  }

  /**
   * Returns the last index that two logs share, or {@link #CONFLICT} if an operator must choose
   * between them.
   */
  int lastCommonIndex(ModelLog a, ModelLog b) {
    if (a == b) {
      return a.length;
    }
    Integer known = a.commonIndexCache.get(b);
    if (known == null) {
      known =
          (int) ModelHistory.lastCommonIndex(a.termStarts(), a.length, b.termStarts(), b.length);
      if (known != a.commonPrefix(b).length) {
        throw new Violation(3, "wrong last common index " + known + " for " + a + " and " + b);
      }
      if (bug != InjectedBug.NO_CONFLICT_CHECK
          && ModelHistory.isConflict(a.termStarts(), b.termStarts())) {
        known = CONFLICT;
      }
      a.commonIndexCache.put(b, known);
    }
    return known;
  }

  /**
   * Returns whether the last membership or write quorum change in the log of primary {@code p} has
   * taken effect. The primary may not append further entries until it has.
   */
  boolean isInEffect(Node self, int p) {
    ModelLog log = self.log();
    return !log.isConfiguration
        || log.length == 1
        || bug == InjectedBug.OPEN_IMMEDIATELY
        || bug == InjectedBug.NO_MAJORITY
        || QuorumRules.isInEffect(
            log.configuration, log.before.inDoubt, self.onDisk(p, log.length));
  }

  /**
   * Returns the prefix of the primary's log that it knows to have reached the write quorum. The
   * prefix is empty until it includes the epoch's first entry.
   */
  ModelLog replicatedPrefix(Node self, int p) {
    return isInEffect(self, p)
        ? replicatedPrefix(self.log(), part -> self.onDisk(p, part.length))
        : self.log().prefix(0);
  }

  /**
   * Returns the log prefix that has reached the write quorum. The last membership or write quorum
   * change in the log must already have taken effect.
   */
  ModelLog replicatedPrefix(ModelLog fullLog, ToLongFunction<ModelLog> onDisk) {
    ModelLog log = fullLog;
    while (log.length > 0
        && !QuorumRules.meetsWriteQuorum(fullLog.configuration, onDisk.applyAsLong(log))) {
      log = log.before;
    }
    boolean tooEarly = log.length < fullLog.epochStart.length;
    return tooEarly && bug != InjectedBug.WATERMARK_TOO_EARLY ? log.prefix(0) : log;
  }

  /**
   * Returns whether the primary is ready to serve linearizable reads, provided that enough replicas
   * confirm that it is still the primary.
   */
  boolean servesReads(Node primary) {
    return primary.open() || bug == InjectedBug.READ_AFTER_RESTART;
  }

  boolean confirmsRead(ModelLog log, long following) {
    return bug == InjectedBug.UNCONFIRMED_READ
        || QuorumRules.isReadConfirmed(log.inDoubt, following);
  }

  /**
   * Returns the prefix that a replica applies when it receives a high watermark. The replica
   * applies nothing unless its log contains exactly that entry.
   */
  ModelLog applied(ModelLog log, ModelLog replicated) {
    ModelLog same = log.prefix(replicated.length);
    return switch (bug) {
      case APPLY_ABOVE_WATERMARK -> log;
      case WATERMARK_WITHOUT_TERM -> same;
      default -> same.position.equals(replicated.position) ? same : log.prefix(0);
    };
  }

  QuorumCalculator.Loss loss(ModelLog best, long sealed, TermIndex highWatermark) {
    return bug == InjectedBug.LOSSLESS_BY_COPY_COUNT && intersectsWriteQuorums(best, sealed)
        ? new QuorumCalculator.Loss(0, true, false, true)
        : QuorumRules.estimateLoss(best.inDoubt, sealed, best.position, highWatermark);
  }

  private static boolean intersectsWriteQuorums(ModelLog best, long sealed) {
    return best.inDoubt.stream()
        .allMatch(config -> QuorumRules.intersectsWriteQuorums(config, sealed));
  }
}
