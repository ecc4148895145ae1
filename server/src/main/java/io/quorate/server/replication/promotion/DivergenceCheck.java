package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.Collection;
import java.util.Objects;

/**
 * Detects members whose histories have diverged, so that an operator must choose which history to
 * keep.
 */
final class DivergenceCheck {
  static final String RESOLUTION_ADVICE =
      "Choose the history to keep, and stop all nodes. Start only the nodes of the other history,"
          + " save the data that you need (quorate kv export), then stop them and move their data"
          + " directories aside, because they contain the only copy of that history. Finally, start"
          + " the nodes that you are keeping, followed by the others";

  private DivergenceCheck() {}

  /**
   * Returns whether two members of the same cluster have diverged histories. This is the case if
   * their epochs are on different branches, so that one is not an ancestor of the other.
   */
  static boolean haveDiverged(GroupSpec one, GroupSpec other) {
    return one.groupId().equals(other.groupId())
        && one.history() != null
        && other.history() != null
        && !one.history().includes(other.epochId())
        && !other.history().includes(one.epochId());
  }

  /**
   * Throws a {@code RequestException} if this node's history conflicts with that of another member.
   * Both sides detect the conflict, regardless of which is in the later epoch.
   */
  static void check(PromotionStepReply own, Collection<PromotionStepReply> others) {
    for (PromotionStepReply other : others) {
      if (isConflict(own, other)) {
        throw RequestException.refused(
            "the cluster has two diverged histories after a forced promotion: %s, and %s. %s"
                .formatted(describe(own), describe(other), RESOLUTION_ADVICE));
      }
    }
  }

  private static boolean isConflict(PromotionStepReply own, PromotionStepReply other) {
    if (own.hasError() || other.hasError()) {
      // A busy member does not report its full state, so leave the decision to a later check.
      return false;
    }
    GroupSpec mine = GroupSpec.of(own.getGroup());
    GroupSpec theirs = GroupSpec.of(other.getGroup());
    return haveDiverged(mine, theirs)
        && MemberStates.hasEntries(own)
        && MemberStates.hasEntries(other)
        && Objects.requireNonNull(mine.history()).isConflict(theirs, MemberStates.end(other))
        && !mine.history().supersedes(Objects.requireNonNull(theirs.history()));
  }

  private static String describe(PromotionStepReply member) {
    GroupSpec group = GroupSpec.of(member.getGroup());
    EpochHistory history = Objects.requireNonNull(group.history());
    String firstPrimary = history.initialSet().primary();
    return "%s is in epoch %d (%s), started by %s"
        .formatted(
            member.getName(),
            group.epoch(),
            group.epochId(),
            group.peer(firstPrimary).map(GroupSpec.Member::name).orElse(firstPrimary));
  }
}
