package io.quorate.server.raft;

import io.quorate.server.raft.ModelState.Epoch;
import io.quorate.server.raft.ModelState.Node;

/*
 * The invariants that every state of EpochModel must satisfy:
 * 1. An acknowledged write is present in every later epoch, unless an operator accepted data loss
 * in between.
 * 2. A confirmed linearizable read returns every write that was acknowledged before the read
 * started, and no write that can still be rolled back.
 * 3. The loss estimate is correct, and no epoch that acknowledged a write is replaced without
 * operator approval.
 * 4. Every state is recoverable. With all nodes up, one lossless promotion yields a serving
 * primary that all members follow. Alternatively there is a conflict, and all members can rejoin
 * whichever history the operator chooses.
 * 5. No member applies an entry above the high watermark.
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

  void check(ModelState state) {
    for (Epoch a : state.epochs) {
      for (Epoch b : state.epochs) {
        if (a.replicated().length >= b.replicated().length
            && isLost(b.replicated(), a.replicated())) {
          throw new Violation(
              1,
              "acknowledged in one epoch: " + b.replicated() + ", in another: " + a.replicated());
        }
      }
    }
    for (int p = 0; p < state.nodes.length; p++) {
      Node primary = state.nodes[p];
      if (primary.isPrimary(p)) {
        ModelLog replicated =
            primary.open()
                ? state.epochs[primary.promised()].replicated()
                : decisions.replicatedPrefix(primary, p);
        ModelLog visible = primary.log().prefix(Math.max(1, replicated.length));
        if (decisions.servesReads(primary)) {
          checkRead(state, p, visible);
        }
        for (int r = 0; r < state.nodes.length; r++) {
          if (r != p && state.nodes[r].promised() == primary.promised()) {
            checkReplica(state, r, visible);
          }
        }
      }
    }
  }

  /** Returns whether the log lacks acknowledged entries although no operator accepted data loss. */
  static boolean isLost(ModelLog acknowledged, ModelLog log) {
    if (log.startsWith(acknowledged)) {
      return false;
    }
    ModelLog fork = log.commonPrefix(acknowledged);
    return !log.isForcedAfter(fork) && !acknowledged.isForcedAfter(fork);
  }

  /**
   * Checks that a linearizable read that starts in this state, and that enough replicas confirm,
   * returns all writes acknowledged so far.
   */
  private void checkRead(ModelState state, int p, ModelLog visible) {
    Node primary = state.nodes[p];
    for (Epoch epoch : state.epochs) {
      if (isLost(epoch.replicated(), visible)
          && decisions.confirmsRead(primary.log(), following(state, primary.promised()))) {
        throw new Violation(
            2,
            ModelState.name(p)
                + " reads "
                + visible
                + ", but the acknowledged log is "
                + epoch.replicated());
      }
    }
  }

  private long following(ModelState state, int ballot) {
    long following = 0;
    for (int i = 0; i < state.nodes.length; i++) {
      following |= decisions.accepts(state.nodes[i].promised(), ballot) ? QuorumRules.bit(i) : 0;
    }
    return following;
  }

  private void checkReplica(ModelState state, int r, ModelLog replicated) {
    ModelLog visible = decisions.applied(state.nodes[r].log(), replicated);
    for (Epoch epoch : state.epochs) {
      if (epoch.replicated().startsWith(visible)) {
        return;
      }
    }
    throw new Violation(
        5, ModelState.name(r) + " applied " + visible + ", which is above the high watermark");
  }

  /**
   * Checks that discarding a node's log in favor of {@code kept} is safe. If the primary that wrote
   * the log acknowledged writes, an operator must have approved their loss.
   */
  void checkDrop(ModelState state, int r, ModelLog kept) {
    ModelLog log = state.nodes[r].log();
    ModelLog replicated = state.epochs[log.ballot].replicated();
    if (!kept.startsWith(replicated)
        && log.epochStartsAfter(log.commonPrefix(kept))
        && replicated.epochStartsAfter(replicated.commonPrefix(kept))) {
      throw new Violation(3, kept + " silently replaces an epoch that acknowledged " + replicated);
    }
  }

  /**
   * Checks that the loss that a promotion plan reports equals the real number of lost acknowledged
   * entries, or is a lower bound if the plan calls it inexact. The check is repeated for every past
   * high watermark, because the members that take part in the promotion may know only an old one.
   */
  void checkLoss(ModelState state, ModelLog best, long sealed) {
    for (int a = 0; a < state.epochs.length; a++) {
      for (ModelLog highWatermark = state.epochs[a].replicated();
          highWatermark.ballot == a;
          highWatermark = highWatermark.before) {
        ModelLog fork = best.commonPrefix(highWatermark);
        boolean conflict = highWatermark.epochStartsAfter(fork) && best.epochStartsAfter(fork);
        if (conflict || best.isForcedAfter(fork)) {
          // The operator already knows of diverged histories and of earlier forced promotions.
          continue;
        }
        int lost = highWatermark.length - fork.length;
        QuorumCalculator.Loss loss = decisions.loss(best, sealed, highWatermark.position);
        if (loss.exact() ? loss.known() != lost : loss.known() > lost) {
          throw new Violation(
              3, loss + ", but " + lost + " of " + highWatermark + " are not in " + best);
        }
      }
    }
  }
}
