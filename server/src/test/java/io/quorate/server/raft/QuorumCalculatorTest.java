package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumCalculator.Loss;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumCalculatorTest {
  private static ReplicaSet set(int replicas, int writeQuorum) {
    return new ReplicaSet("p", members(replicas), writeQuorum, "sync", 1, false);
  }

  /** Returns the ids of the primary and the given number of replicas. */
  private static Set<String> members(int replicas) {
    Set<String> members = replicas(replicas);
    members.add("p");
    return members;
  }

  private static Set<String> replicas(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "r" + i)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /**
   * Each row gives the number of replicas, the write quorum, and the minimum number of replicas
   * needed for a promotion. A minimum of 9 means that no number is sufficient.
   */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 9", "1, 2, 1", "2, 1, 9", "2, 2, 2", "2, 3, 2", "3, 1, 9", "3, 2, 3", "3, 3, 2",
    "3, 4, 2", "4, 1, 9", "4, 2, 4", "4, 3, 3", "4, 4, 3", "4, 5, 3"
  })
  void promotionWithoutThePrimaryNeedsEnoughReplicas(int replicas, int writeQuorum, int min) {
    for (int count = 0; count <= replicas; count++) {
      assertEquals(
          count >= min,
          QuorumCalculator.canStartEpoch(List.of(set(replicas, writeQuorum)), replicas(count)),
          "sealed replicas: " + count);
    }
  }

  @Test
  void everyPromotionQuorumIntersectsEveryWriteQuorum() {
    for (int replicas = 1; replicas <= 4; replicas++) {
      for (int writeQuorum = 1; writeQuorum <= replicas + 1; writeQuorum++) {
        ReplicaSet current = set(replicas, writeQuorum);
        for (int persistedCount = 0; persistedCount <= replicas; persistedCount++) {
          Set<String> persistedOn = members(persistedCount);
          Set<String> others = members(replicas);
          others.removeAll(persistedOn);
          assertFalse(
              QuorumCalculator.meetsWriteQuorum(current, persistedOn)
                  && QuorumCalculator.canStartEpoch(List.of(current), others),
              current + " replicated to " + persistedOn);
        }
      }
    }
  }

  @Test
  void loweringTheWriteQuorumMustBlockPromotionsUnderTheOldOne() {
    ReplicaSet current = set(2, 3);
    ReplicaSet next = set(2, 2);
    assertFalse(QuorumCalculator.isInEffect(next, current, Set.of("p")));
    assertTrue(QuorumCalculator.isInEffect(next, current, Set.of("p", "r0")));
    assertTrue(
        QuorumCalculator.isInEffect(set(2, 2), set(2, 1), Set.of("p")),
        "no lossless promotion was possible under the old write quorum");
  }

  @Test
  void replacingALostMemberRequiresTheReplacementToCatchUp() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "new"), 2, "semi-sync", 1, true);
    assertFalse(QuorumCalculator.isInEffect(next, set(1, 2), Set.of("p")));
    assertTrue(QuorumCalculator.isInEffect(next, set(1, 2), Set.of("p", "new")));
  }

  /**
   * The network may partition right after the primary has decided to drop a replica from the
   * in-sync set. The dropped replica must then be unable to complete a promotion.
   */
  @Test
  void doesNotDropAMemberThatCouldFormAQuorumWithARemainingOne() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "r1", "new"), 2, "semi-sync", 1, true);
    assertFalse(QuorumCalculator.isInEffect(next, set(2, 2), Set.of("p", "new")));
    assertTrue(QuorumCalculator.isInEffect(next, set(2, 2), Set.of("p", "r1")));
  }

  @Test
  void dropsAMemberIfTheUnresponsiveMembersAreNoQuorum() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "r1", "r2"), 2, "semi-sync", 1, true);
    assertTrue(QuorumCalculator.isInEffect(next, set(3, 2), Set.of("p", "r1")));
  }

  /**
   * Each row gives the number of replicas, the write quorum, and how many replicas (excluding the
   * primary) must confirm a read according to the design's quorum table.
   */
  @ParameterizedTest
  @CsvSource({
    "1, 1, 0", "1, 2, 1", "2, 1, 0", "2, 2, 1", "2, 3, 1", "3, 1, 0", "3, 2, 1", "3, 3, 2",
    "3, 4, 2", "4, 1, 0", "4, 2, 1", "4, 3, 2", "4, 4, 2", "4, 5, 2"
  })
  void confirmingAReadNeedsEnoughReplicas(int replicas, int writeQuorum, int min) {
    for (int count = 0; count <= replicas; count++) {
      assertEquals(
          count >= min,
          QuorumCalculator.isReadConfirmed(set(replicas, writeQuorum), members(count)),
          "confirming replicas: " + count);
    }
  }

  @Test
  void ignoresNonMembers() {
    assertFalse(QuorumCalculator.meetsWriteQuorum(set(2, 2), Set.of("p", "stranger")));
    assertFalse(QuorumCalculator.isReadConfirmed(set(2, 2), Set.of("p", "stranger")));
    assertFalse(QuorumCalculator.canStartEpoch(List.of(set(2, 2)), Set.of("r0", "stranger")));
  }

  @Test
  void promotionNeedsAQuorumOfEveryConfigurationInDoubt() {
    ReplicaSet next = new ReplicaSet("p", Set.of("p", "new"), 2, "sync", 1, false);
    List<ReplicaSet> inDoubt = List.of(set(1, 2), next);
    assertFalse(QuorumCalculator.canStartEpoch(inDoubt, Set.of("r0")));
    assertTrue(QuorumCalculator.canStartEpoch(inDoubt, Set.of("r0", "new")));
  }

  /**
   * Writes that were acknowledged with a write quorum of 1 exist only on the promoted node, so a
   * member that has not received them must still assume that old write quorum.
   */
  @Test
  void aMemberWithAShortLogStillUsesTheWriteQuorumInThatLog() {
    Set<String> all = Set.of("p", "a", "b");
    ReplicaSet alone = new ReplicaSet("p", all, 1, "async", 1, false);
    ReplicaSet raised = new ReplicaSet("p", all, 2, "semi-sync", 1, false);
    ReplicaSet initialSet = new ReplicaSet("p", all, 2, "semi-sync", 1, false, 2);
    var first = new EpochHistory.Ancestor("first", 1, 1, 100, false);
    var history = new EpochHistory("second", List.of(first), initialSet, List.of(raised));
    GroupSpec second = new GroupSpec("first", 2, List.of(), history);
    TermIndex end = new TermIndex(1, 50);
    List<ReplicaSet> inDoubt =
        QuorumCalculator.inDoubt(second, end, end, List.of(alone), List.of());
    assertFalse(QuorumCalculator.canStartEpoch(inDoubt, Set.of("a", "b")));
    inDoubt = QuorumCalculator.inDoubt(second, first.end(), end, List.of(alone, raised), List.of());
    assertTrue(QuorumCalculator.canStartEpoch(inDoubt, Set.of("a", "b")));
  }

  private static ReplicaSet electing(int members) {
    Set<String> voters = subset(members);
    return ReplicaSet.ofVoters(voters.iterator().next(), voters, false, 1);
  }

  /** Returns the member ids that correspond to the bits set in the mask. */
  private static Set<String> subset(int members) {
    return IntStream.range(0, Integer.SIZE)
        .filter(i -> (members & (1 << i)) != 0)
        .mapToObj(i -> "r" + i)
        .collect(Collectors.toSet());
  }

  /**
   * Checks that a promotion cannot overlook a leader that was elected after a membership change.
   * Covers all clusters of up to six members in which up to two members are added or removed.
   */
  @Test
  void noPromotionCanMissAnEpochThatStartsWithAnElection() {
    for (int before = 1; before < 1 << 6; before++) {
      for (int after = 1; after < 1 << 6; after++) {
        int changed = Integer.bitCount(before ^ after);
        Set<String> voters = subset(after);
        if (changed <= 2
            && QuorumCalculator.canStartWithElection(
                voters, List.of(electing(before), electing(after)))) {
          for (int persistedOn = after; persistedOn > 0; persistedOn = (persistedOn - 1) & after) {
            boolean committed = 2 * Integer.bitCount(persistedOn) > Integer.bitCount(after);
            Set<String> others = subset(before & ~persistedOn);
            assertFalse(
                committed && QuorumCalculator.canStartEpoch(List.of(electing(before)), others),
                () -> others + " could miss an election by " + voters);
          }
        } else {
          assertTrue(changed > 1, "a single-member change must allow an election: " + voters);
        }
      }
    }
  }

  @Test
  void estimatesTheKnownLoss() {
    List<ReplicaSet> two = List.of(set(2, 2));
    TermIndex best = new TermIndex(7, 100);
    TermIndex highWatermark = new TermIndex(7, 112);
    assertTrue(QuorumCalculator.lossOf(two, Set.of("r0", "r1"), best, highWatermark).isNone());
    assertEquals(
        new Loss(0, true, false, true),
        QuorumCalculator.lossOf(two, Set.of("p"), best, best),
        "the primary's own log is complete");
    assertEquals(
        new Loss(12, true, true, true),
        QuorumCalculator.lossOf(two, Set.of("r0"), best, highWatermark));
    assertEquals(
        new Loss(12, false, true, true),
        QuorumCalculator.lossOf(two, Set.of("r0"), best, new TermIndex(8, 112)),
        "the best log may have entries that a restart of the primary replaced");
    assertEquals(
        new Loss(12, false, true, true),
        QuorumCalculator.lossOf(two, Set.of("p"), best, new TermIndex(1_000_000_000_001L, 112)),
        "another epoch has started");
  }
}
