package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which members can switch to an epoch that continues the log after entry 100. */
class EpochTransitionTest {
  private static final long TERM = 3;
  private static final GroupSpec FIRST = new GroupSpec("first", 1, List.of());
  private static final EpochHistory LOSSLESS = promotion(false);
  private static final EpochHistory FORCED = promotion(true);

  private static EpochHistory promotion(boolean forced) {
    return new EpochHistory(
        "second",
        List.of(new EpochHistory.Ancestor("first", 1, TERM, 100, false)),
        new ReplicaSet("b", Set.of("a", "b"), 1, "async", 1, forced, 2),
        List.of());
  }

  private static TermIndex at(long index) {
    return new TermIndex(TERM, index);
  }

  private static boolean replicaCanFollow(EpochHistory next, TermIndex applied, TermIndex end) {
    return EpochTransition.canFollow(next, FIRST, true, applied, end);
  }

  private static boolean primaryCanFollow(EpochHistory next, TermIndex applied, TermIndex end) {
    return EpochTransition.canFollow(next, FIRST, false, applied, end);
  }

  @Test
  void aReplicaMayBeBehindButMustNotHaveAppliedADiscardedEntry() {
    assertTrue(replicaCanFollow(LOSSLESS, at(90), at(95)));
    assertTrue(replicaCanFollow(LOSSLESS, at(100), at(100)));
    assertFalse(replicaCanFollow(LOSSLESS, at(101), at(101)));
  }

  @Test
  void aReplicaDiscardsUnappliedEntriesOnlyIfThePromotionWasNotForced() {
    assertTrue(replicaCanFollow(LOSSLESS, at(100), at(101)));
    assertFalse(replicaCanFollow(FORCED, at(100), at(101)));
    assertTrue(replicaCanFollow(FORCED, at(90), at(100)));
  }

  @Test
  void aReplicaMustHaveAppliedAnEntry() {
    assertFalse(replicaCanFollow(LOSSLESS, TermIndex.NONE, at(50)));
  }

  @Test
  void theFormerPrimaryMustHaveAppliedItsEntireLogAndKeepAllOfIt() {
    assertTrue(primaryCanFollow(LOSSLESS, at(100), at(100)));
    assertFalse(primaryCanFollow(LOSSLESS, at(99), at(100)));
    assertFalse(primaryCanFollow(LOSSLESS, at(100), at(101)));
    assertFalse(primaryCanFollow(LOSSLESS, at(101), at(101)));
  }

  @Test
  void aMemberOfAnUnrelatedEpochCannotFollow() {
    var other = new GroupSpec("other", 1, List.of());
    assertFalse(EpochTransition.canFollow(LOSSLESS, other, true, at(50), at(50)));
  }
}
