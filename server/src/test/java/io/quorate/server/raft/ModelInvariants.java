package io.quorate.server.raft;

import io.quorate.server.raft.ModelState.Epoch;
import io.quorate.server.raft.ModelState.Node;

/*
 * What every state of `EpochModel` must fulfil:
 * 1  What was acknowledged is in every later epoch, unless an operator accepted loss in between.
 * 2  A linearizable read that is confirmed shows all that was acknowledged before it began, and
 *    nothing that can vanish.
 * 3  The loss statement is true. No epoch that acknowledged something is replaced unasked.
 * 4  No dead end. For every state the way out is walked: all nodes up, one takeover without
 *    accepted loss, one open primary, all members follow. Or there is a conflict, and whichever
 *    history the operator chooses, all can return to it.
 * 5  No member applies what is not held.
 */
final class ModelInvariants {
  @SuppressWarnings("serial")
  static final class Violation extends RuntimeException {
    final int invariant;

    Violation(int invariant, String message) {
      super(message, null, false, false);
      this.invariant = invariant;
    }
  }

  private final ModelDecisions decisions;

  ModelInvariants(ModelDecisions decisions) {
    this.decisions = decisions;
  }

  void check(ModelState t) {
    for (Epoch a : t.epochs) {
      for (Epoch b : t.epochs) {
        if (a.held().length >= b.held().length && isLost(b.held(), a.held())) {
          throw new Violation(
              1, "acknowledged in one epoch: " + b.held() + ", in another: " + a.held());
        }
      }
    }
    for (int p = 0; p < t.nodes.length; p++) {
      Node primary = t.nodes[p];
      if (primary.isPrimary(p)) {
        ModelLog held =
            primary.open() ? t.epochs[primary.promised()].held() : decisions.held(primary, p);
        ModelLog shown = primary.log().prefix(Math.max(1, held.length));
        if (decisions.serves(primary)) {
          checkRead(t, p, shown);
        }
        for (int r = 0; r < t.nodes.length; r++) {
          if (r != p && t.nodes[r].promised() == primary.promised()) {
            checkReplica(t, r, shown);
          }
        }
      }
    }
  }

  /** Whether acknowledged entries are missing in a log, and no operator accepted that. */
  static boolean isLost(ModelLog acknowledged, ModelLog log) {
    if (log.startsWith(acknowledged)) {
      return false;
    }
    ModelLog fork = log.fork(acknowledged);
    return !log.isForcedAfter(fork) && !acknowledged.isForcedAfter(fork);
  }

  /** A read that begins now and is confirmed must show all that is acknowledged by now. */
  private void checkRead(ModelState t, int p, ModelLog shown) {
    Node primary = t.nodes[p];
    for (Epoch epoch : t.epochs) {
      if (isLost(epoch.held(), shown)
          && decisions.confirmsRead(primary.log(), following(t, primary.promised()))) {
        throw new Violation(
            2, ModelState.name(p) + " reads " + shown + "; acknowledged is " + epoch.held());
      }
    }
  }

  private long following(ModelState t, int ballot) {
    long following = 0;
    for (int i = 0; i < t.nodes.length; i++) {
      following |= decisions.accepts(t.nodes[i].promised(), ballot) ? QuorumRules.bit(i) : 0;
    }
    return following;
  }

  private void checkReplica(ModelState t, int r, ModelLog held) {
    ModelLog shown = decisions.applied(t.nodes[r].log(), held);
    for (Epoch epoch : t.epochs) {
      if (epoch.held().startsWith(shown)) {
        return;
      }
    }
    throw new Violation(5, ModelState.name(r) + " shows " + shown + ", which is not held");
  }

  /**
   * A node's log is about to be passed over or replaced. If its epoch acknowledged anything of its
   * own, an operator must say so.
   */
  void checkDrop(ModelState t, int r, ModelLog kept) {
    ModelLog log = t.nodes[r].log();
    ModelLog held = t.epochs[log.ballot].held();
    if (!kept.startsWith(held)
        && log.isFoundedAfter(log.fork(kept))
        && held.isFoundedAfter(held.fork(kept))) {
      throw new Violation(3, kept + " silently replaces an epoch that acknowledged " + held);
    }
  }

  /** A loss is told. Any position held so far may be the highest that a sealed member heard of. */
  void checkLoss(ModelState t, ModelLog best, long sealed) {
    for (int a = 0; a < t.epochs.length; a++) {
      for (ModelLog heard = t.epochs[a].held(); heard.ballot == a; heard = heard.before) {
        ModelLog fork = best.fork(heard);
        boolean conflict = heard.isFoundedAfter(fork) && best.isFoundedAfter(fork);
        if (conflict || best.isForcedAfter(fork)) {
          continue; // told before
        }
        int lost = heard.length - fork.length;
        Quorums.Loss loss = decisions.loss(best, sealed, heard.position);
        if (loss.exact() ? loss.known() != lost : loss.known() > lost) {
          throw new Violation(3, loss + ", but " + lost + " of " + heard + " are not in " + best);
        }
      }
    }
  }
}
