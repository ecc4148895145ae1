package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.SyncQuorum;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HighWatermarkGateTest {
  private final Map<String, Long> have = new ConcurrentHashMap<>();
  private final List<Long> applied = new CopyOnWriteArrayList<>();
  private final HighWatermarkGate entries =
      new HighWatermarkGate("p", null, this::holders, () -> {}, () -> {});

  private Set<String> holders(long index) {
    return have.entrySet().stream()
        .filter(member -> member.getValue() >= index)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private static ReplicaSet rule(int rule, String... members) {
    return new ReplicaSet("p", Set.of(members), rule, "sync", 1, false);
  }

  private void offer(long index) {
    offer(index, null);
  }

  private void offer(long index, @Nullable ReplicaSet next) {
    entries.offer(index, next, () -> applied.add(index));
  }

  private void has(String member, long index) {
    have.put(member, index);
    entries.advanced();
  }

  private void awaitApplied(long last) {
    Awaitility.await().until(() -> applied.size() == last);
    assertEquals(LongStream.rangeClosed(1, last).boxed().toList(), applied);
    assertEquals(last, entries.last());
  }

  @AfterEach
  void close() {
    entries.close();
  }

  @Test
  void anElectedLeaderAppliesItsWritesWithTheSyncQuorumOrInALaterTerm() {
    entries.require(
        new SyncQuorum() {
          @Override
          public int members() {
            return 3;
          }

          @Override
          public boolean isMetBy(Set<String> holders) {
            return holders.size() >= members();
          }
        });
    entries.opened(0, Optional.empty());
    has("a", 4);
    entries.offer(new TermIndex(1, 1), false, null, () -> applied.add(1L));
    entries.offer(new TermIndex(2, 2), true, null, () -> applied.add(2L));
    entries.offer(new TermIndex(2, 3), true, null, () -> applied.add(3L));
    Awaitility.await().until(entries::isSettled);
    awaitApplied(1);

    has("b", 2);
    Awaitility.await().until(entries::isSettled);
    awaitApplied(2);

    entries.offer(new TermIndex(3, 4), false, null, () -> applied.add(4L));
    awaitApplied(4);
  }

  @Test
  void withoutAPrimaryAllIsAppliedAtOnce() {
    entries.opened(0, Optional.empty());
    offer(1);
    offer(2);
    assertEquals(List.of(1L, 2L), applied);
  }

  @Test
  void whatFewerMembersHoldThanTheRuleSaysWaits() {
    entries.opened(0, Optional.of(rule(2, "p", "a", "b")));
    offer(1);
    offer(2);
    offer(3);
    assertEquals(List.of(), applied);
    assertEquals(0, entries.last());
    has("b", 2);
    awaitApplied(2);
    has("a", 3);
    awaitApplied(3);
  }

  @Test
  void aHigherRuleCountsForWhatFollowsIt() {
    entries.opened(0, Optional.of(rule(1, "p")));
    offer(1);
    assertEquals(List.of(1L), applied);
    offer(2, rule(2, "p", "a"));
    offer(3);
    assertEquals(List.of(1L), applied);
    has("a", 3);
    awaitApplied(3);
  }

  @Test
  void itIsKnownForWhichChangeAllWait() {
    entries.opened(0, Optional.of(rule(1, "p")));
    var forced = new ReplicaSet("p", Set.of("p", "a"), 2, "sync", 1, true);
    offer(1, forced);
    offer(2, rule(2, "p", "a", "b"));
    assertEquals(Optional.of(forced), entries.nextReplicas());
    has("a", 2);
    awaitApplied(2);
    assertEquals(Optional.empty(), entries.nextReplicas());
  }

  @Test
  void aLowerRuleFreesWhatWaitsBeforeIt() {
    entries.opened(0, Optional.of(rule(3, "p", "a", "b")));
    offer(1);
    offer(2, rule(2, "p", "a", "b"));
    has("a", 1);
    assertEquals(List.of(), applied);
    has("a", 2);
    awaitApplied(2);
  }

  @Test
  void aReplicaInThePlaceOfOneThatIsGoneFreesWhatWaitsForThat() {
    entries.opened(0, Optional.of(rule(2, "p", "gone")));
    offer(1);
    offer(2, new ReplicaSet("p", Set.of("p", "new"), 2, "sync", 1, true));
    assertEquals(List.of(), applied);
    has("new", 2);
    awaitApplied(2);
  }

  /** Who has applied it takes over by the new rule, and would miss what fewer members hold. */
  @Test
  void nothingIsAppliedFromAChangeOnThatDoesNotCountYet() {
    entries.opened(0, Optional.of(rule(2, "p", "a", "b", "gone")));
    have.put("a", 3L);
    offer(1);
    offer(2, new ReplicaSet("p", Set.of("p", "a", "b", "new"), 3, "sync", 2, true));
    offer(3);
    assertEquals(List.of(1L), applied);
    has("b", 3);
    awaitApplied(3);
  }

  /** "b" may have applied rule 4 before the primary started again, and take over with "c". */
  @Test
  void membersAreGivenUpOnlyIfTheyCannotTakeOverByAChangeThatIsPassedOver() {
    entries.opened(0, Optional.of(rule(2, "p", "a", "b", "c")));
    offer(1, rule(4, "p", "a", "b", "c"));
    offer(2, new ReplicaSet("p", Set.of("p", "a", "b"), 2, "sync", 1, true));
    has("a", 2);
    Awaitility.await().until(entries::isSettled);
    assertEquals(List.of(), applied);
    has("b", 2);
    awaitApplied(2);
  }

  @Test
  void aReplicaAppliesWhatItIsTold() {
    entries.opened(0, Optional.of(new ReplicaSet("x", Set.of("x", "p"), 2, "sync", 1, false)));
    offer(1);
    assertEquals(List.of(1L), applied);
  }

  @Test
  void whatWaitsIsGivenUpWithTheState() {
    entries.opened(0, Optional.of(rule(2, "p", "a")));
    offer(1);
    entries.close();
    offer(2);
    entries.opened(0, Optional.of(rule(2, "p", "a")));
    offer(1);
    has("a", 1);
    awaitApplied(1);
    assertTrue(entries.replicas().isPresent());
  }

  private static ReplicaSet founding(boolean forced) {
    return new ReplicaSet("p", Set.of("p", "a", "b"), 2, "sync", 1, forced, 2);
  }

  private static EpochHistory epoch(ReplicaSet founding, ReplicaSet... before) {
    return new EpochHistory("second", List.of(), founding, List.of(before));
  }

  /** What the old primary "a" had logged may count only once nobody can overlook the new epoch. */
  @Test
  void aFounderAppliesNothingBeforeItsFirstEntryCounts() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    ReplicaSet changed = new ReplicaSet("a", Set.of("p", "a", "b"), 3, "sync", 2, false);
    try (HighWatermarkGate founder =
        new HighWatermarkGate(
            "p", epoch(founding(false), before, changed), this::holders, () -> {}, () -> {})) {
      founder.opened(0, Optional.of(before));
      founder.offer(1, changed, () -> applied.add(1L));
      founder.offer(2, founding(false), () -> applied.add(2L));
      have.put("b", 1L);
      founder.advanced();
      assertTrue(founder.isFounding());
      assertEquals(List.of(), applied);
      have.put("b", 2L);
      founder.advanced();
      Awaitility.await().until(() -> applied.size() == 2);
      assertEquals(Optional.of(founding(false)), founder.replicas());
    }
  }

  @Test
  void aFounderWhoseLogHasItsFirstEntryDoesNotLogItAgain() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    try (HighWatermarkGate founder =
        new HighWatermarkGate(
            "p", epoch(founding(false), before), this::holders, () -> {}, () -> {})) {
      founder.opened(0, Optional.empty());
      founder.offer(1, before, () -> {});
      assertTrue(founder.lacksFounding());
      founder.offer(2, founding(false), () -> {});
      assertTrue(founder.isFounding());
      assertFalse(founder.lacksFounding());
    }
  }

  /** It has started again with a state that is older than its epoch. */
  @Test
  void aFounderTakesNoLaterChangeForAnAcceptedLoss() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    ReplicaSet alone = new ReplicaSet("p", Set.of("p", "a"), 1, "async", 1, true, 2);
    try (HighWatermarkGate founder =
        new HighWatermarkGate(
            "p", epoch(founding(false), before), this::holders, () -> {}, () -> {})) {
      founder.opened(0, Optional.of(before));
      founder.offer(1, founding(false), () -> applied.add(1L));
      founder.offer(2, alone, () -> applied.add(2L));
      Awaitility.await().until(founder::isSettled);
      assertEquals(List.of(), applied);
      have.put("a", 2L);
      founder.advanced();
      Awaitility.await().until(() -> applied.size() == 2);
    }
  }

  @Test
  void whoFoundsAnEpochByForceWaitsForItsRuleAlone() {
    ReplicaSet before = new ReplicaSet("a", Set.of("a", "x", "y", "p"), 1, "async", 1, false);
    ReplicaSet alone = new ReplicaSet("p", Set.of("p"), 1, "async", 1, true, 2);
    try (HighWatermarkGate founder =
        new HighWatermarkGate("p", epoch(alone, before), this::holders, () -> {}, () -> {})) {
      founder.opened(0, Optional.of(before));
      founder.offer(1, null, () -> applied.add(1L));
      assertEquals(List.of(), applied);
      founder.offer(2, alone, () -> applied.add(2L));
      Awaitility.await().until(() -> applied.size() == 2);
    }
  }
}
