package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.Collection;
import java.util.Objects;

/** Finds members that have gone on without each other, so that an operator has to choose. */
final class DivergenceCheck {
  static final String CHOOSE =
      "Choose one, and stop all nodes. Start those of the other one alone, save what you need"
          + " (quorate kv export), stop them and move their data directories aside: they hold the"
          + " only copy of that history. Then start the nodes that you keep, followed by the"
          + " others";

  private DivergenceCheck() {}

  /** Whether neither epoch goes on from the other. */
  static boolean haveParted(GroupSpec one, GroupSpec other) {
    return one.groupId().equals(other.groupId())
        && one.lineage() != null
        && other.lineage() != null
        && !one.lineage().includes(other.epochId())
        && !other.lineage().includes(one.epochId());
  }

  /** Throws RequestException on both sides alike, whichever is in the later epoch. */
  static void check(TakeOverReply own, Collection<TakeOverReply> others) {
    for (TakeOverReply other : others) {
      if (isConflict(own, other)) {
        throw RequestException.refused(
            "the cluster has two histories after a promotion by force: %s, and %s. %s"
                .formatted(describe(own), describe(other), CHOOSE));
      }
    }
  }

  private static boolean isConflict(TakeOverReply own, TakeOverReply other) {
    if (own.hasError() || other.hasError()) {
      return false; // busy: the next look will tell
    }
    GroupSpec mine = GroupSpec.of(own.getGroup());
    GroupSpec theirs = GroupSpec.of(other.getGroup());
    return haveParted(mine, theirs)
        && MemberStates.hasEntries(own)
        && MemberStates.hasEntries(other)
        && Objects.requireNonNull(mine.lineage()).isConflict(theirs, MemberStates.end(other))
        && !mine.lineage().hasOutbid(Objects.requireNonNull(theirs.lineage()));
  }

  private static String describe(TakeOverReply member) {
    GroupSpec group = GroupSpec.of(member.getGroup());
    EpochHistory lineage = Objects.requireNonNull(group.lineage());
    String founder = lineage.founding().primary();
    return "%s is in epoch %d (%s), which %s founded"
        .formatted(
            member.getName(),
            group.epoch(),
            group.epochId(),
            group.peer(founder).map(GroupSpec.Member::name).orElse(founder));
  }
}
