package io.quorate.server.ratis;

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
  private final Map<String, Long> matchIndexes = new ConcurrentHashMap<>();
  private final List<Long> applied = new CopyOnWriteArrayList<>();
  private final HighWatermarkGate gate =
      new HighWatermarkGate("p", null, this::storedOn, () -> {}, () -> {});

  private Set<String> storedOn(long index) {
    return matchIndexes.entrySet().stream()
        .filter(member -> member.getValue() >= index)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private static ReplicaSet inSyncSet(int writeQuorum, String... members) {
    return new ReplicaSet("p", Set.of(members), writeQuorum, "sync", 1, false);
  }

  private void offer(long index) {
    offer(index, null);
  }

  private void offer(long index, @Nullable ReplicaSet next) {
    gate.offer(new TermIndex(0, index), false, next, () -> applied.add(index));
  }

  private void replicateTo(String member, long index) {
    matchIndexes.put(member, index);
    gate.onReplicationProgress();
  }

  private void awaitApplied(long last) {
    Awaitility.await().until(() -> applied.size() == last);
    assertEquals(LongStream.rangeClosed(1, last).boxed().toList(), applied);
    assertEquals(last, gate.lastAppliedIndex());
  }

  @AfterEach
  void close() {
    gate.close();
  }

  @Test
  void electedLeaderAppliesItsWritesAtTheSyncQuorumOrInALaterTerm() {
    gate.require(() ->
        new SyncQuorum() {
          @Override
          public int members() {
            return 3;
          }

          @Override
          public boolean isMetBy(Set<String> storedOn) {
            return storedOn.size() >= members();
          }
        });
    gate.opened(0, Optional.empty());
    replicateTo("a", 4);
    gate.offer(new TermIndex(1, 1), false, null, () -> applied.add(1L));
    gate.offer(new TermIndex(2, 2), true, null, () -> applied.add(2L));
    gate.offer(new TermIndex(2, 3), true, null, () -> applied.add(3L));
    Awaitility.await().until(gate::isSettled);
    awaitApplied(1);

    replicateTo("b", 2);
    Awaitility.await().until(gate::isSettled);
    awaitApplied(2);

    gate.offer(new TermIndex(3, 4), false, null, () -> applied.add(4L));
    awaitApplied(4);
  }

  @Test
  void appliesImmediatelyWithoutAPrimary() {
    gate.opened(0, Optional.empty());
    offer(1);
    offer(2);
    assertEquals(List.of(1L, 2L), applied);
  }

  @Test
  void delaysEntriesBelowTheWriteQuorum() {
    gate.opened(0, Optional.of(inSyncSet(2, "p", "a", "b")));
    offer(1);
    offer(2);
    offer(3);
    assertEquals(List.of(), applied);
    assertEquals(0, gate.lastAppliedIndex());
    replicateTo("b", 2);
    awaitApplied(2);
    replicateTo("a", 3);
    awaitApplied(3);
  }

  @Test
  void largerWriteQuorumAppliesToLaterEntries() {
    gate.opened(0, Optional.of(inSyncSet(1, "p")));
    offer(1);
    assertEquals(List.of(1L), applied);
    offer(2, inSyncSet(2, "p", "a"));
    offer(3);
    assertEquals(List.of(1L), applied);
    replicateTo("a", 3);
    awaitApplied(3);
  }

  @Test
  void reportsThePendingInSyncSetChange() {
    gate.opened(0, Optional.of(inSyncSet(1, "p")));
    var forced = new ReplicaSet("p", Set.of("p", "a"), 2, "sync", 1, true);
    offer(1, forced);
    offer(2, inSyncSet(2, "p", "a", "b"));
    assertEquals(Optional.of(forced), gate.nextReplicas());
    replicateTo("a", 2);
    awaitApplied(2);
    assertEquals(Optional.empty(), gate.nextReplicas());
  }

  @Test
  void smallerWriteQuorumReleasesEarlierEntries() {
    gate.opened(0, Optional.of(inSyncSet(3, "p", "a", "b")));
    offer(1);
    offer(2, inSyncSet(2, "p", "a", "b"));
    replicateTo("a", 1);
    assertEquals(List.of(), applied);
    replicateTo("a", 2);
    awaitApplied(2);
  }

  @Test
  void replacingALostReplicaReleasesWaitingEntries() {
    gate.opened(0, Optional.of(inSyncSet(2, "p", "gone")));
    offer(1);
    offer(2, new ReplicaSet("p", Set.of("p", "new"), 2, "sync", 1, true));
    assertEquals(List.of(), applied);
    replicateTo("new", 2);
    awaitApplied(2);
  }

  /**
   * A write quorum change must not be applied until enough members have stored it. Otherwise a
   * member could base a promotion on the new write quorum, and miss entries that were acknowledged
   * under the old, smaller one.
   */
  @Test
  void stopsApplyingAtAChangeThatIsNotInEffect() {
    gate.opened(0, Optional.of(inSyncSet(2, "p", "a", "b", "gone")));
    matchIndexes.put("a", 3L);
    offer(1);
    offer(2, new ReplicaSet("p", Set.of("p", "a", "b", "new"), 3, "sync", 2, true));
    offer(3);
    assertEquals(List.of(1L), applied);
    replicateTo("b", 3);
    awaitApplied(3);
  }

  /**
   * Replica "b" may have applied an earlier change that raised the write quorum to 4, which would
   * let "b" be promoted with the support of "c" alone. The forced change must wait until such a
   * promotion is impossible.
   */
  @Test
  void forcedChangeWaitsUntilASkippedChangeCannotAllowAPromotion() {
    gate.opened(0, Optional.of(inSyncSet(2, "p", "a", "b", "c")));
    offer(1, inSyncSet(4, "p", "a", "b", "c"));
    offer(2, new ReplicaSet("p", Set.of("p", "a", "b"), 2, "sync", 1, true));
    replicateTo("a", 2);
    Awaitility.await().until(gate::isSettled);
    assertEquals(List.of(), applied);
    replicateTo("b", 2);
    awaitApplied(2);
  }

  @Test
  void replicaAppliesCommittedEntriesImmediately() {
    gate.opened(0, Optional.of(new ReplicaSet("x", Set.of("x", "p"), 2, "sync", 1, false)));
    offer(1);
    assertEquals(List.of(1L), applied);
  }

  @Test
  void discardsQueuedEntriesOnClose() {
    gate.opened(0, Optional.of(inSyncSet(2, "p", "a")));
    offer(1);
    gate.close();
    offer(2);
    gate.opened(0, Optional.of(inSyncSet(2, "p", "a")));
    offer(1);
    replicateTo("a", 1);
    awaitApplied(1);
    assertTrue(gate.replicas().isPresent());
  }

  private static ReplicaSet initialSet(boolean forced) {
    return new ReplicaSet("p", Set.of("p", "a", "b"), 2, "sync", 1, forced, 2);
  }

  private static EpochHistory epoch(ReplicaSet initial, ReplicaSet... before) {
    return new EpochHistory("second", List.of(), initial, List.of(before));
  }

  /**
   * A newly promoted primary may apply its predecessor's entries only once its own first entry is
   * on enough members that any later promotion would see it.
   */
  @Test
  void firstPrimaryAppliesNothingUntilItsFirstEntryIsInEffect() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    ReplicaSet changed = new ReplicaSet("a", Set.of("p", "a", "b"), 3, "sync", 2, false);
    try (HighWatermarkGate firstPrimary =
        new HighWatermarkGate(
            "p", epoch(initialSet(false), before, changed), this::storedOn, () -> {}, () -> {})) {
      firstPrimary.opened(0, Optional.of(before));
      firstPrimary.offer(new TermIndex(0, 1), false, changed, () -> applied.add(1L));
      firstPrimary.offer(new TermIndex(0, 2), false, initialSet(false), () -> applied.add(2L));
      matchIndexes.put("b", 1L);
      firstPrimary.onReplicationProgress();
      assertTrue(firstPrimary.isStartingEpoch());
      assertEquals(List.of(), applied);
      matchIndexes.put("b", 2L);
      firstPrimary.onReplicationProgress();
      Awaitility.await().until(() -> applied.size() == 2);
      assertEquals(Optional.of(initialSet(false)), firstPrimary.replicas());
    }
  }

  @Test
  void firstPrimaryDoesNotAppendItsFirstEntryTwice() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    try (HighWatermarkGate firstPrimary =
        new HighWatermarkGate(
            "p", epoch(initialSet(false), before), this::storedOn, () -> {}, () -> {})) {
      firstPrimary.opened(0, Optional.empty());
      firstPrimary.offer(new TermIndex(0, 1), false, before, () -> {});
      assertTrue(firstPrimary.needsEpochStartEntry());
      firstPrimary.offer(new TermIndex(0, 2), false, initialSet(false), () -> {});
      assertTrue(firstPrimary.isStartingEpoch());
      assertFalse(firstPrimary.needsEpochStartEntry());
    }
  }

  /**
   * A newly promoted primary restarts with a state machine that predates its promotion. The primary
   * must not mistake a later forced change of the in-sync set for the operator's consent to lose
   * data in the promotion.
   */
  @Test
  void firstPrimaryDoesNotTreatALaterForcedChangeAsAcceptedLoss() {
    ReplicaSet before = new ReplicaSet("a", Set.of("p", "a", "b"), 2, "sync", 1, false);
    ReplicaSet asyncSet = new ReplicaSet("p", Set.of("p", "a"), 1, "async", 1, true, 2);
    try (HighWatermarkGate firstPrimary =
        new HighWatermarkGate(
            "p", epoch(initialSet(false), before), this::storedOn, () -> {}, () -> {})) {
      firstPrimary.opened(0, Optional.of(before));
      firstPrimary.offer(new TermIndex(0, 1), false, initialSet(false), () -> applied.add(1L));
      firstPrimary.offer(new TermIndex(0, 2), false, asyncSet, () -> applied.add(2L));
      Awaitility.await().until(firstPrimary::isSettled);
      assertEquals(List.of(), applied);
      matchIndexes.put("a", 2L);
      firstPrimary.onReplicationProgress();
      Awaitility.await().until(() -> applied.size() == 2);
    }
  }

  @Test
  void forcedPromotionWaitsOnlyForTheNewWriteQuorum() {
    ReplicaSet before = new ReplicaSet("a", Set.of("a", "x", "y", "p"), 1, "async", 1, false);
    ReplicaSet asyncSet = new ReplicaSet("p", Set.of("p"), 1, "async", 1, true, 2);
    try (HighWatermarkGate firstPrimary =
        new HighWatermarkGate("p", epoch(asyncSet, before), this::storedOn, () -> {}, () -> {})) {
      firstPrimary.opened(0, Optional.of(before));
      firstPrimary.offer(new TermIndex(0, 1), false, null, () -> applied.add(1L));
      assertEquals(List.of(), applied);
      firstPrimary.offer(new TermIndex(0, 2), false, asyncSet, () -> applied.add(2L));
      Awaitility.await().until(() -> applied.size() == 2);
    }
  }
}
