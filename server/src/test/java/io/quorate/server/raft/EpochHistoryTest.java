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
    ReplicaSet founding = new ReplicaSet("a", Set.of("a"), 1, "async", 1, false, epoch);
    return epoch == 1
        ? new GroupSpec(id, 1, List.of())
        : new GroupSpec(
            "first",
            epoch,
            List.of(),
            new EpochHistory(id, List.of(ancestors), founding, List.of()));
  }

  private static EpochHistory lineage(ReplicaSet founding, Ancestor... ancestors) {
    return new EpochHistory("this", List.of(ancestors), founding, List.of());
  }

  private static EpochHistory lineage(int epoch, Ancestor... ancestors) {
    return lineage(new ReplicaSet("a", Set.of("a"), 1, "async", 1, false, epoch), ancestors);
  }

  private static Optional<TermIndex> at(long term, long index) {
    return Optional.of(new TermIndex(term, index));
  }

  @Test
  void aLogGoesOnUpToWhereItsEpochEnded() {
    EpochHistory second = lineage(2, new Ancestor("first", 1, 3, 100, false));
    assertEquals(at(3, 100), second.split(epoch("first", 1)));
    assertEquals(Optional.empty(), second.split(epoch("other", 1)));
  }

  @Test
  void onlyAPromotionWithoutLossImpliesThatADiscardedEntryWasNeverCommitted() {
    var first = new Ancestor("first", 1, 3, 100, false);
    var discarded = new TermIndex(3, 101);
    assertFalse(lineage(2, first).mayHaveCommitted(discarded));
    var forced = new Ancestor("second", 2, SECOND, 200, true);
    assertTrue(lineage(3, first, forced).mayHaveCommitted(discarded));
    var restored = new Ancestor("second", 2, SECOND, 200, false, true);
    assertTrue(lineage(3, first, restored).mayHaveCommitted(discarded));
    // The second epoch kept entry 100, and the third one went back to entry 50.
    var goneBack = lineage(3, first, new Ancestor("second", 2, 3, 50, false));
    assertTrue(goneBack.mayHaveCommitted(new TermIndex(3, 100)));
    assertFalse(goneBack.mayHaveCommitted(discarded));
  }

  /** The founder of the third epoch had not yet got all that the second one began with. */
  @Test
  void whatALaterEpochGaveUpIsGone() {
    EpochHistory third =
        lineage(
            3, new Ancestor("first", 1, 3, 100, false), new Ancestor("second", 2, 3, 90, false));
    assertEquals(at(3, 90), third.split(epoch("first", 1)));
    assertTrue(third.has(new TermIndex(3, 90)));
    assertFalse(third.has(new TermIndex(3, 91)));
    assertTrue(third.has(new TermIndex(THIRD, 500)));
  }

  @Test
  void anEpochThatCameToNothingIsLeftByItsAncestor() {
    EpochHistory third = lineage(3, new Ancestor("first", 1, 3, 95, false));
    GroupSpec vain = epoch("vain", 2, new Ancestor("first", 1, 3, 100, false));
    assertFalse(third.isConflict(vain, new TermIndex(SECOND, 101)));
    assertEquals(at(3, 95), third.split(vain));
    assertFalse(third.has(new TermIndex(SECOND, 101)));
  }

  /** Its writes were acknowledged, and nobody on the other side knew of them. */
  @Test
  void anEpochThatWasPassedOverByForceIsAConflict() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 100, false));
    ReplicaSet forced = new ReplicaSet("c", Set.of("c"), 1, "async", 1, true, 3);
    EpochHistory third = lineage(forced, new Ancestor("first", 1, 3, 100, false));
    assertTrue(third.isConflict(second, new TermIndex(SECOND, 500)));
    assertFalse(third.isConflict(second, new TermIndex(3, 100)), "it has nothing of its own");
    assertFalse(third.isConflict(epoch("first", 1), new TermIndex(3, 120)));
    EpochHistory fourth =
        lineage(
            4, new Ancestor("first", 1, 3, 100, false), new Ancestor("third", 3, THIRD, 200, true));
    assertTrue(fourth.isConflict(second, new TermIndex(SECOND, 500)));
  }

  /** The member's writes rest on an accepted loss that the other side has never heard of. */
  @Test
  void whatWentOnFromAnEpochThatBeganByForceIsAConflict() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, true));
    assertTrue(lineage(4, first).isConflict(third, new TermIndex(THIRD, 500)));
    assertTrue(lineage(4, first).isConflict(third, new TermIndex(SECOND, 200)));
    assertFalse(lineage(4, first).isConflict(third, new TermIndex(3, 100)));
  }

  @Test
  void soIsOneThatGoesOnFromAnEpochThatBeganByForce() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, true));
    assertTrue(lineage(4, first).isConflict(third, new TermIndex(THIRD, 300)));
  }

  @Test
  void aDescriptionTellsTheLineage() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 100, false));
    assertEquals(second, GroupSpec.of(second.toProto()));
    assertEquals("second", second.epochId());
  }

  @Test
  void anEpochCanBeginWithAnEarlierEntry() {
    EpochHistory third =
        restored(epoch("second", 2, new Ancestor("first", 1, 3, 100, false)), 3, 40);
    assertEquals(at(3, 40), third.split(epoch("first", 1)));
    assertTrue(third.has(new TermIndex(3, 40)));
    assertFalse(third.has(new TermIndex(3, 41)));
    assertFalse(third.has(new TermIndex(SECOND, 120)));
  }

  @Test
  void anEpochCanBeginWithAnEntryThatWasGivenUp() {
    EpochHistory third =
        restored(epoch("second", 2, new Ancestor("first", 1, 3, 40, false)), 3, 90);
    assertEquals(at(3, 90), third.split(epoch("first", 1)));
    assertEquals(
        at(3, 40), third.split(epoch("second", 2, new Ancestor("first", 1, 3, 40, false))));
    assertTrue(third.has(new TermIndex(3, 90)));
    assertFalse(third.has(new TermIndex(3, 91)));
    assertFalse(third.has(new TermIndex(SECOND, 41)));
  }

  @Test
  void whatWasBeforeAHistoryComesBackWithIt() {
    GroupSpec fourth =
        epoch(
            "fourth",
            4,
            new Ancestor("first", 1, 3, 200, false),
            new Ancestor("second", 2, SECOND, 300, false),
            new Ancestor("third", 3, 3, 100, false));
    List<Ancestor> back = EpochHistory.upTo(new TermIndex(THIRD, 400), fourth).orElseThrow();
    EpochHistory fifth = lineage(5, back.toArray(Ancestor[]::new));
    assertEquals(new TermIndex(THIRD, 400), fifth.begins());
    assertTrue(fifth.has(new TermIndex(3, 200)));
    assertTrue(fifth.has(new TermIndex(SECOND, 300)));
    assertFalse(fifth.has(new TermIndex(SECOND, 301)));
    assertEquals(at(3, 100), fifth.split(fourth));
  }

  /** The founder followed the third epoch, and still had a longer log of the second one. */
  @Test
  void whatTwoHistoriesShareStaysWhenOneThatWasLeftGoesOn() {
    Ancestor first = new Ancestor("first", 1, 3, 100, false);
    GroupSpec third = epoch("third", 3, first, new Ancestor("second", 2, SECOND, 200, false));
    List<Ancestor> back = EpochHistory.upTo(new TermIndex(SECOND, 201), third).orElseThrow();
    assertEquals(at(SECOND, 200), lineage(4, back.toArray(Ancestor[]::new)).split(third));
  }

  @Test
  void anEntryOfAnUnknownEpochBeginsNone() {
    GroupSpec second = epoch("second", 2, new Ancestor("first", 1, 3, 40, false));
    assertEquals(Optional.empty(), EpochHistory.upTo(new TermIndex(THIRD, 50), second));
  }

  private static EpochHistory restored(GroupSpec last, long term, long index) {
    return lineage(
        3,
        EpochHistory.upTo(new TermIndex(term, index), last).orElseThrow().toArray(Ancestor[]::new));
  }
}
