package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.EpochHistory.Ancestor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EpochHistoryTest {
  private static final long SECOND = 1_000_000_000_001L;
  private static final long THIRD = 2_000_000_000_001L;

  private static GroupSpec epoch(String id, int epoch, Ancestor... ancestors) {
    ReplicaSet initialSet = new ReplicaSet("a", Set.of("a"), 1, "async", 1, false, epoch);
    return epoch == 1
        ? new GroupSpec(id, 1, List.of())
        : new GroupSpec(
            "first",
            epoch,
            List.of(),
            new EpochHistory(id, List.of(ancestors), initialSet, List.of()));
  }

  private static EpochHistory history(ReplicaSet initialSet, Ancestor... ancestors) {
    return new EpochHistory("this", List.of(ancestors), initialSet, List.of());
  }

  private static EpochHistory history(int epoch, Ancestor... ancestors) {
    return history(new ReplicaSet("a", Set.of("a"), 1, "async", 1, false, epoch), ancestors);
  }

  private static Optional<TermIndex> at(long term, long index) {
    return Optional.of(new TermIndex(term, index));
  }

  @Test
  void forksWhereTheEarlierEpochEnded() {
    EpochHistory second = history(2, new Ancestor("first", 1, 3, 100, false));
    assertEquals(at(3, 100), second.forkPoint(epoch("first", 1)));
    assertEquals(Optional.empty(), second.forkPoint(epoch("other", 1)));
  }

  @Test
  void onlyAPromotionWithoutLossImpliesThatADiscardedEntryWasNeverCommitted() {
    var first = new Ancestor("first", 1, 3, 100, false);
    var discarded = new TermIndex(3, 101);
    assertFalse(history(2, first).mayHaveCommitted(discarded));
    var forced = new Ancestor("second", 2, SECOND, 200, true);
    assertTrue(history(3, first, forced).mayHaveCommitted(discarded));
    var restored = new Ancestor("second", 2, SECOND, 200, false, true);
    assertTrue(history(3, first, restored).mayHaveCommitted(discarded));
    // The second primary kept the log up to entry 100, and the third primary rolled it back to
    // entry 50.
    var rolledBack = history(3, first, new Ancestor("second", 2, 3, 50, false));
    assertTrue(rolledBack.mayHaveCommitted(new TermIndex(3, 100)));
    assertFalse(rolledBack.mayHaveCommitted(discarded));
  }

  /**
   * The third primary had replicated only part of the log that the second primary started with. Its
   * promotion therefore discards the rest of that log.
   */
  @Test
  void excludesEntriesThatALaterEpochDiscarded() {
    EpochHistory third =
        history(
            3, new Ancestor("first", 1, 3, 100, false), new Ancestor("second", 2, 3, 90, false));
    assertEquals(at(3, 90), third.forkPoint(epoch("first", 1)));
    assertTrue(third.containsEntry(new TermIndex(3, 90)));
    assertFalse(third.containsEntry(new TermIndex(3, 91)));
    assertTrue(third.containsEntry(new TermIndex(THIRD, 500)));
  }

  @Test
  void forksFromAFailedEpochAtTheCommonAncestor() {
    EpochHistory third = history(3, new Ancestor("first", 1, 3, 95, false));
    GroupSpec failed = epoch("vain", 2, new Ancestor("first", 1, 3, 100, false));
    assertFalse(third.isConflict(failed, new TermIndex(SECOND, 101)));
    assertEquals(at(3, 95), third.forkPoint(failed));
    assertFalse(third.containsEntry(new TermIndex(SECOND, 101)));
  }

  /**
   * A forced promotion started epoch 3 (an epoch is the tenure of a primary) on a node that did not
   * know about epoch 2. Writes were acknowledged in epoch 2, so the logs of the two epochs
   * conflict.
   */
  @Test
  void conflictsWithAnEpochThatAForcedPromotionSkipped() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 100, false));
    ReplicaSet forced = new ReplicaSet("c", Set.of("c"), 1, "async", 1, true, 3);
    EpochHistory third = history(forced, new Ancestor("first", 1, 3, 100, false));
    assertTrue(third.isConflict(second, new TermIndex(SECOND, 500)));
    assertFalse(
        third.isConflict(second, new TermIndex(3, 100)),
        "the member has no entries of the second epoch");
    assertFalse(third.isConflict(epoch("first", 1), new TermIndex(3, 120)));
    EpochHistory fourth =
        history(
            4, new Ancestor("first", 1, 3, 100, false), new Ancestor("third", 3, THIRD, 200, true));
    assertTrue(fourth.isConflict(second, new TermIndex(SECOND, 500)));
  }

  /**
   * A member's log conflicts with the cluster's if it contains entries from a forced promotion that
   * the cluster does not know about.
   */
  @Test
  void conflictsWithAnyLogThatContainsAnUnknownForcedEpoch() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, true));
    assertTrue(history(4, first).isConflict(third, new TermIndex(THIRD, 500)));
    assertTrue(history(4, first).isConflict(third, new TermIndex(SECOND, 200)));
    assertFalse(history(4, first).isConflict(third, new TermIndex(3, 100)));
  }

  @Test
  void conflictsWithADescendantOfAnUnknownForcedEpoch() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, true));
    assertTrue(history(4, first).isConflict(third, new TermIndex(THIRD, 300)));
  }

  @Test
  void survivesAProtobufRoundTrip() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 100, false));
    assertEquals(second, GroupSpec.of(second.toProto()));
    assertEquals("second", second.epochId());
  }

  @Test
  void anEpochCanStartFromAnEarlierEntry() {
    EpochHistory third =
        restored(epoch("second", 2, new Ancestor("first", 1, 3, 100, false)), 3, 40);
    assertEquals(at(3, 40), third.forkPoint(epoch("first", 1)));
    assertTrue(third.containsEntry(new TermIndex(3, 40)));
    assertFalse(third.containsEntry(new TermIndex(3, 41)));
    assertFalse(third.containsEntry(new TermIndex(SECOND, 120)));
  }

  @Test
  void anEpochCanStartFromADiscardedEntry() {
    EpochHistory third =
        restored(epoch("second", 2, new Ancestor("first", 1, 3, 40, false)), 3, 90);
    assertEquals(at(3, 90), third.forkPoint(epoch("first", 1)));
    assertEquals(
        at(3, 40), third.forkPoint(epoch("second", 2, new Ancestor("first", 1, 3, 40, false))));
    assertTrue(third.containsEntry(new TermIndex(3, 90)));
    assertFalse(third.containsEntry(new TermIndex(3, 91)));
    assertFalse(third.containsEntry(new TermIndex(SECOND, 41)));
  }

  @Test
  void resumingABranchRestoresItsAncestors() {
    GroupSpec fourth =
        epoch(
            "fourth",
            4,
            new Ancestor("first", 1, 3, 200, false),
            new Ancestor("second", 2, SECOND, 300, false),
            new Ancestor("third", 3, 3, 100, false));
    List<Ancestor> resumed =
        EpochHistory.ancestorsUpTo(new TermIndex(THIRD, 400), fourth).orElseThrow();
    EpochHistory fifth = history(5, resumed.toArray(Ancestor[]::new));
    assertEquals(new TermIndex(THIRD, 400), fifth.startPosition());
    assertTrue(fifth.containsEntry(new TermIndex(3, 200)));
    assertTrue(fifth.containsEntry(new TermIndex(SECOND, 300)));
    assertFalse(fifth.containsEntry(new TermIndex(SECOND, 301)));
    assertEquals(at(3, 100), fifth.forkPoint(fourth));
  }

  @Test
  void resumingABranchKeepsTheSharedPrefix() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, false));
    List<Ancestor> resumed =
        EpochHistory.ancestorsUpTo(new TermIndex(SECOND, 201), third).orElseThrow();
    assertEquals(at(SECOND, 200), history(4, resumed.toArray(Ancestor[]::new)).forkPoint(third));
  }

  @Test
  void cannotStartFromAnEntryOfAnUnknownEpoch() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 40, false));
    assertEquals(Optional.empty(), EpochHistory.ancestorsUpTo(new TermIndex(THIRD, 50), second));
  }

  private static EpochHistory restored(GroupSpec last, long term, long index) {
    return history(
        3,
        EpochHistory.ancestorsUpTo(new TermIndex(term, index), last)
            .orElseThrow()
            .toArray(Ancestor[]::new));
  }
}
