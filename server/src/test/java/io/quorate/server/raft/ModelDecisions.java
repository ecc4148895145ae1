package io.quorate.server.raft;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.ModelInvariants.Violation;
import io.quorate.server.raft.ModelState.Node;
import java.util.List;
import java.util.function.ToLongFunction;

/** {@link QuorumRules} as {@link EpochModel} asks them, less what a planted bug leaves out. */
final class ModelDecisions {
  static final int CONFLICT = -1;

  private final PlantedBug bug;
  private final List<Ballot> ballots;

  ModelDecisions(PlantedBug bug, List<Ballot> ballots) {
    this.bug = bug;
    this.ballots = ballots;
  }

  boolean accepts(int promised, int asked) {
    return QuorumRules.accepts(ballots.get(promised), ballots.get(asked));
  }

  boolean mayFound(ModelLog best, long sealed) {
    return switch (bug) {
      case NO_MAJORITY -> seeAllHeld(best, sealed);
      case OLD_CONFIGURATION -> QuorumRules.mayTakeOver(best.prefix(1).configuration, sealed);
      default -> QuorumRules.mayFound(best.inDoubt, sealed);
    };
  }

  boolean isBetter(ModelLog a, ModelLog b) {
    boolean byLength =
        bug == PlantedBug.ORDER_BY_INDEX
            || (bug == PlantedBug.ORDER_WITHOUT_TERM && a.ballot == b.ballot);
    return byLength ? a.length > b.length : a.position.compareTo(b.position) > 0;
  }

  /** The last index that two logs share, or CONFLICT. */
  int split(ModelLog a, ModelLog b) {
    if (a == b) {
      return a.length;
    }
    Integer known = a.splits.get(b);
    if (known == null) {
      known = (int) QuorumRules.splitFor(a.marks(), a.length, b.marks(), b.length);
      if (known != a.fork(b).length) {
        throw new Violation(3, "splitFor says " + known + " for " + a + " and " + b);
      }
      if (bug != PlantedBug.NO_CONFLICT_CHECK && QuorumRules.conflict(a.marks(), b.marks())) {
        known = CONFLICT;
      }
      a.splits.put(b, known);
    }
    return known;
  }

  /** Whether the primary {@code p} may go on after the last entry of its log. */
  boolean inForce(Node me, int p) {
    ModelLog log = me.log();
    return !log.configures
        || log.length == 1
        || bug == PlantedBug.OPEN_AT_ONCE
        || bug == PlantedBug.NO_MAJORITY
        || QuorumRules.inForce(log.configuration, log.before.inDoubt, me.onDisk(p, log.length));
  }

  /** What the primary knows to be held. Nothing is before the epoch's first entry is. */
  ModelLog held(Node me, int p) {
    return inForce(me, p) ? held(me.log(), part -> me.onDisk(p, part.length)) : me.log().prefix(0);
  }

  /** Of a log whose last configuration is in force. */
  ModelLog held(ModelLog whole, ToLongFunction<ModelLog> onDisk) {
    ModelLog log = whole;
    while (log.length > 0 && !QuorumRules.held(whole.configuration, onDisk.applyAsLong(log))) {
      log = log.before;
    }
    boolean tooEarly = log.length < whole.founding.length;
    return tooEarly && bug != PlantedBug.HELD_TOO_EARLY ? log.prefix(0) : log;
  }

  /** Whether the primary answers linearizable reads, if they are confirmed. */
  boolean serves(Node primary) {
    return primary.open() || bug == PlantedBug.READ_AFTER_RESTART;
  }

  boolean confirmsRead(ModelLog log, long following) {
    return bug == PlantedBug.READ_ALONE || QuorumRules.readConfirmed(log.inDoubt, following);
  }

  /** What a replica applies when it hears what is held: only if its log has that very entry. */
  ModelLog applied(ModelLog log, ModelLog held) {
    ModelLog same = log.prefix(held.length);
    return switch (bug) {
      case APPLY_UNHELD -> log;
      case NEWS_BY_INDEX -> same;
      default -> same.position.equals(held.position) ? same : log.prefix(0);
    };
  }

  Quorums.Loss loss(ModelLog best, long sealed, TermIndex heard) {
    return bug == PlantedBug.CLAIM_BY_COPIES && seeAllHeld(best, sealed)
        ? new Quorums.Loss(0, true, false, true)
        : QuorumRules.lossStatement(best.inDoubt, sealed, best.position, heard);
  }

  private static boolean seeAllHeld(ModelLog best, long sealed) {
    return best.inDoubt.stream().allMatch(now -> QuorumRules.seesAllHeld(now, sealed));
  }
}
