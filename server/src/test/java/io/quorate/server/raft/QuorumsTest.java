package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.Quorums.Loss;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumsTest {
  private static ReplicaSet set(int replicas, int rule) {
    return new ReplicaSet("p", members(replicas), rule, "sync", 1, false);
  }

  /** The primary and so many replicas. */
  private static Set<String> members(int replicas) {
    Set<String> members = replicas(replicas);
    members.add("p");
    return members;
  }

  private static Set<String> replicas(int count) {
    return IntStream.range(0, count)
        .mapToObj(each -> "r" + each)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** 9 = never. */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 9", "1, 2, 1", "2, 1, 9", "2, 2, 2", "2, 3, 2", "3, 1, 9", "3, 2, 3", "3, 3, 2",
    "3, 4, 2", "4, 1, 9", "4, 2, 4", "4, 3, 3", "4, 4, 3", "4, 5, 3"
  })
  void soManyReplicasCanTakeOverWithoutThePrimary(int replicas, int rule, int least) {
    for (int count = 0; count <= replicas; count++) {
      assertEquals(
          count >= least,
          Quorums.mayFound(List.of(set(replicas, rule)), replicas(count)),
          "by " + count);
    }
  }

  @Test
  void whatIsHeldIsFoundByWhoeverMayTakeOver() {
    for (int replicas = 1; replicas <= 4; replicas++) {
      for (int rule = 1; rule <= replicas + 1; rule++) {
        ReplicaSet now = set(replicas, rule);
        for (int holding = 0; holding <= replicas; holding++) {
          Set<String> holders = members(holding);
          Set<String> others = members(replicas);
          others.removeAll(holders);
          assertFalse(
              Quorums.isHeld(now, holders) && Quorums.mayFound(List.of(now), others),
              now + " held by " + holders);
        }
      }
    }
  }

  @Test
  void aLowerRuleNeedsWhoCouldTakeOverUnderTheHigherOne() {
    ReplicaSet now = set(2, 3);
    ReplicaSet next = set(2, 2);
    assertFalse(Quorums.isInForce(next, now, Set.of("p")));
    assertTrue(Quorums.isInForce(next, now, Set.of("p", "r0")));
    assertTrue(Quorums.isInForce(set(2, 2), set(2, 1), Set.of("p")), "nobody could take over");
  }

  @Test
  void aMemberThatIsGoneIsReplacedByOneThatHasEverything() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "new"), 2, "semi-sync", 1, true);
    assertFalse(Quorums.isInForce(next, set(1, 2), Set.of("p")));
    assertTrue(Quorums.isInForce(next, set(1, 2), Set.of("p", "new")));
  }

  /** The network may be cut after the primary has decided to give r0 up. */
  @Test
  void noMemberIsGivenUpWhileOneThatStaysCouldTakeOverWithIt() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "r1", "new"), 2, "semi-sync", 1, true);
    assertFalse(Quorums.isInForce(next, set(2, 2), Set.of("p", "new")));
    assertTrue(Quorums.isInForce(next, set(2, 2), Set.of("p", "r1")));
  }

  @Test
  void aMemberIsGivenUpWhileTooFewAreSilentToTakeOver() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "r1", "r2"), 2, "semi-sync", 1, true);
    assertTrue(Quorums.isInForce(next, set(3, 2), Set.of("p", "r1")));
  }

  /** As the table of quorums has it; the primary itself is not counted. */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 0", "1, 2, 1", "2, 1, 0", "2, 2, 1", "2, 3, 1", "3, 1, 0", "3, 2, 1", "3, 3, 2",
    "3, 4, 2", "4, 1, 0", "4, 2, 1", "4, 3, 2", "4, 4, 2", "4, 5, 2"
  })
  void soManyReplicasConfirmARead(int replicas, int rule, int least) {
    for (int count = 0; count <= replicas; count++) {
      assertEquals(
          count >= least,
          Quorums.isReadConfirmed(set(replicas, rule), members(count)),
          "by " + count);
    }
  }

  @Test
  void whoeverIsNoMemberDoesNotCount() {
    assertFalse(Quorums.isHeld(set(2, 2), Set.of("p", "stranger")));
    assertFalse(Quorums.isReadConfirmed(set(2, 2), Set.of("p", "stranger")));
    assertFalse(Quorums.mayFound(List.of(set(2, 2)), Set.of("r0", "stranger")));
  }

  @Test
  void aTakeoverSatisfiesEachConfigurationThatMayCount() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "new"), 2, "sync", 1, false);
    List<ReplicaSet> inDoubt = List.of(set(1, 2), next);
    assertFalse(Quorums.mayFound(inDoubt, Set.of("r0")));
    assertTrue(Quorums.mayFound(inDoubt, Set.of("r0", "new")));
  }

  /** What was acknowledged under rule 1 is only where the log that the epoch began on is. */
  @Test
  void aMemberThatFollowsWithAShortLogStillGoesByThatLog() {
    Set<String> all = Set.of("p", "a", "b");
    ReplicaSet alone = new ReplicaSet("p", all, 1, "async", 1, false);
    ReplicaSet raised = new ReplicaSet("p", all, 2, "semi-sync", 1, false);
    ReplicaSet founding = new ReplicaSet("p", all, 2, "semi-sync", 1, false, 2);
    var first = new EpochHistory.Ancestor("first", 1, 1, 100, false);
    var lineage = new EpochHistory("second", List.of(first), founding, List.of(raised));
    GroupSpec second = new GroupSpec("first", 2, List.of(), lineage);
    TermIndex end = new TermIndex(1, 50);
    List<ReplicaSet> inDoubt = Quorums.inDoubt(second, end, end, List.of(alone), List.of());
    assertFalse(Quorums.mayFound(inDoubt, Set.of("a", "b")));
    inDoubt = Quorums.inDoubt(second, first.end(), end, List.of(alone, raised), List.of());
    assertTrue(Quorums.mayFound(inDoubt, Set.of("a", "b")));
  }

  private static ReplicaSet electing(int members) {
    Set<String> voters = subset(members);
    return ReplicaSet.electing(voters.iterator().next(), voters, false, 1);
  }

  /** One bit for each. */
  private static Set<String> subset(int members) {
    return IntStream.range(0, Integer.SIZE)
        .filter(each -> (members & (1 << each)) != 0)
        .mapToObj(each -> "r" + each)
        .collect(Collectors.toSet());
  }

  /** In all groups of up to six members, with up to two that come or go. */
  @Test
  void anEpochThatBeginsWithAnElectionIsOverlookedByNobody() {
    for (int before = 1; before < 1 << 6; before++) {
      for (int after = 1; after < 1 << 6; after++) {
        int changed = Integer.bitCount(before ^ after);
        Set<String> voters = subset(after);
        if (changed <= 2 && Quorums.mayElect(voters, List.of(electing(before), electing(after)))) {
          for (int holders = after; holders > 0; holders = (holders - 1) & after) {
            boolean committed = 2 * Integer.bitCount(holders) > Integer.bitCount(after);
            Set<String> others = subset(before & ~holders);
            assertFalse(
                committed && Quorums.mayFound(List.of(electing(before)), others),
                () -> others + " overlook an election by " + voters);
          }
        } else {
          assertTrue(changed > 1, "one at a time: " + voters);
        }
      }
    }
  }

  @Test
  void theLossIsToldAsFarAsItIsKnown() {
    List<ReplicaSet> two = List.of(set(2, 2));
    TermIndex best = new TermIndex(7, 100);
    TermIndex heard = new TermIndex(7, 112);
    assertTrue(Quorums.lossOf(two, Set.of("r0", "r1"), best, heard).isNone());
    assertEquals(
        new Loss(0, true, false, true),
        Quorums.lossOf(two, Set.of("p"), best, best),
        "its own log");
    assertEquals(new Loss(12, true, true, true), Quorums.lossOf(two, Set.of("r0"), best, heard));
    assertEquals(
        new Loss(12, false, true, true),
        Quorums.lossOf(two, Set.of("r0"), best, new TermIndex(8, 112)),
        "the best log may have entries that a restart of the primary replaced");
    assertEquals(
        new Loss(12, false, true, true),
        Quorums.lossOf(two, Set.of("p"), best, new TermIndex(1_000_000_000_001L, 112)),
        "another epoch has begun");
  }
}
