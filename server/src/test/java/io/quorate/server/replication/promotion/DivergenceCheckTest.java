package io.quorate.server.replication.promotion;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.EpochHistory.Ancestor;
import io.quorate.server.raft.GroupSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DivergenceCheckTest {
  private static final Ancestor FIRST = new Ancestor("first", 1, 3, 100, false);

  private static PromotionStepReply member(int epoch, boolean forced, Ancestor... ancestors) {
    var initialSet = new ReplicaSet("a", Set.of("a"), 1, "semi-sync", 1, forced, epoch);
    var group =
        new GroupSpec(
            "first",
            epoch,
            List.of(),
            new EpochHistory("e" + epoch, List.of(ancestors), initialSet, List.of()));
    return PromotionStepReply.newBuilder()
        .setGroup(group.toProto())
        .setLastTerm(group.termBefore() + 1)
        .setLastIndex(200)
        .build();
  }

  @Test
  void aSafelySupersededEpochDoesNotConflictWithALaterForcedPromotion() {
    var healthy = member(4, true, FIRST, new Ancestor("e3", 3, 2_000_000_000_001L, 150, false));
    DivergenceCheck.check(healthy, List.of(member(2, false, FIRST)));
    assertThrows(
        RequestException.class,
        () -> DivergenceCheck.check(healthy, List.of(member(2, true, FIRST))));
    assertThrows(
        RequestException.class,
        () -> DivergenceCheck.check(member(3, true, FIRST), List.of(member(2, false, FIRST))));
  }
}
