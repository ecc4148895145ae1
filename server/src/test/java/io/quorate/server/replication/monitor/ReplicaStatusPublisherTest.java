package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.internal.v1.Replicas;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.replication.monitor.ReplicaLagMonitor.CatchUpEstimator;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the replica status as seen by leader a and by its replica b, using a fake clock. */
class ReplicaStatusPublisherTest {
  private static final ReplicaClassifier CLASSIFIER =
      new ReplicaClassifier(Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofSeconds(60));

  // The fake clock starts just below Long.MAX_VALUE, so that the tests cover overflow.
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final FakePeerTransport transport = new FakePeerTransport();
  private final FakeReplicator leader = new FakeReplicator("a").voters("a", "b").lead(5);
  private final FakeReplicator follower = new FakeReplicator("b").voters("a", "b").follow("a", 5);
  private Optional<Duration> sinceNextCommit = Optional.of(Duration.ZERO);
  private final ReplicaLagMonitor lagMonitor = newLagMonitor(leader);
  private final ReplicaStatusPublisher atLeader =
      new ReplicaStatusPublisher(
          leader,
          CLASSIFIER,
          lagMonitor,
          transport,
          Replicas::newBuilder,
          _ -> false,
          () -> false,
          nanos::get);
  private final ReplicaStatusPublisher atReplica =
      new ReplicaStatusPublisher(
          follower,
          CLASSIFIER,
          newLagMonitor(follower),
          new FakePeerTransport(),
          Replicas::newBuilder,
          _ -> false,
          () -> false,
          nanos::get);

  private ReplicaLagMonitor newLagMonitor(FakeReplicator replicator) {
    return new ReplicaLagMonitor(
        replicator,
        CLASSIFIER,
        new ReplicaLagMonitor.LeaderPosition(
            () -> 100,
            () -> 1000,
            index -> sinceNextCommit,
            index -> OptionalLong.of((100 - index) * 10),
            peer -> 4096),
        "witness"::equals,
        nanos::get);
  }

  /**
   * Runs one broadcast interval on both nodes, and delivers the leader's broadcast if {@code
   * arrives} is true.
   */
  private void broadcast(boolean arrives) {
    atLeader.run();
    atReplica.run();
    if (arrives) {
      atReplica.onBroadcast(
          transport.notifications.getLast().notification().getReplicas().getReplicasList());
    }
  }

  private void applied(long index) {
    lagMonitor.onProgress(
        Progress.newBuilder().setNodeId("b").setAppliedIndex(index).setOperations(index).build());
  }

  private void advanceClock(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  private ReplicaStatus atLeader() {
    return atLeader.all().getFirst();
  }

  private ReplicaStatus atReplica() {
    return atReplica.self().orElseThrow();
  }

  @Test
  void theSpaceOfAMajorityCountsOnlyResponsiveVotersAndIncludesTheirBacklog() {
    leader.voters("a", "b", "c").caughtUp("b", "c");
    var report = Progress.newBuilder().setAppliedIndex(100);
    lagMonitor.onProgress(report.setNodeId("b").setBytesAboveReserve(-5).build());
    assertEquals(Long.MAX_VALUE, lagMonitor.majorityBytesAboveReserve(_ -> 0));

    lagMonitor.onProgress(report.setNodeId("c").setBytesAboveReserve(70).build());
    assertEquals(70, lagMonitor.majorityBytesAboveReserve(_ -> 0));
    assertEquals(50, lagMonitor.majorityBytesAboveReserve(applied -> 120 - applied));

    leader.unresponsive("c");
    assertEquals(-5, lagMonitor.majorityBytesAboveReserve(_ -> 0));
  }

  @Test
  void aCaughtUpReplicaIsConnectedOnBothNodes() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    applied(100);
    broadcast(true);
    for (ReplicaStatus replica : new ReplicaStatus[] {atLeader(), atReplica()}) {
      assertEquals("connected", replica.getReplicaState());
      assertEquals(0, replica.getLagMs());
      assertEquals(0, replica.getCatchUpMs());
      assertEquals(4096, replica.getLogBytesSent());
      assertTrue(replica.hasLastContactMs());
      assertTrue(replica.getServesReads());
    }
  }

  @Test
  void aReplicaStopsAssumingThatAllAreConnectedWithoutBroadcasts() {
    assertFalse(atReplica.areAllConnected());
    leader.lastReplyAges.put("b", Duration.ZERO);
    applied(100);
    broadcast(true);
    assertTrue(atReplica.areAllConnected());
    advanceClock(Duration.ofSeconds(2));
    assertFalse(atReplica.areAllConnected());
  }

  @Test
  void aMemberHasSpaceOnlyIfItRespondsAndHasReportedIt() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    assertFalse(lagMonitor.othersHaveSpace());
    lagMonitor.onProgress(Progress.newBuilder().setNodeId("b").setDiskFull(true).build());
    assertFalse(lagMonitor.othersHaveSpace());
    applied(100);
    assertTrue(lagMonitor.othersHaveSpace());
    leader.unresponsive("b");
    assertFalse(lagMonitor.othersHaveSpace());
  }

  @Test
  void writesStoredOnlyOnTheLeaderAreAtRisk() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    leader.matchIndexes.put("b", 100L);
    assertTrue(atLeader.unreplicated().isEmpty());
    applied(40);
    leader.matchIndexes.put("b", 40L);
    sinceNextCommit = Optional.of(Duration.ofSeconds(3));
    UnreplicatedWrites risk = atLeader.unreplicated().orElseThrow();
    assertEquals(960, risk.getOperations());
    assertEquals(600, risk.getBytes());
    assertEquals(3000, risk.getAgeMs());
    assertTrue(atReplica.unreplicated().isEmpty());
  }

  @Test
  void aHaltedReplicaIsNotASecondCopy() {
    leader.matchIndexes.put("b", 100L);
    lagMonitor.onProgress(Progress.newBuilder().setNodeId("b").setHalted(true).build());
    assertEquals(1000, atLeader.unreplicated().orElseThrow().getOperations());
  }

  @Test
  void writesReplicatedOnlyToAWitnessAreAtRisk() {
    leader.voters("a", "b", "witness");
    leader.lastReplyAges.put("witness", Duration.ZERO);
    leader.matchIndexes.put("witness", 100L);
    leader.matchIndexes.put("b", 40L);
    leader.unresponsive("b");
    assertEquals(600, atLeader.unreplicated().orElseThrow().getBytes());
  }

  @Test
  void anUnreachableReplicaCountsOnlyIfNoReplicaIsReachable() {
    leader.voters("a", "b", "c");
    leader.matchIndexes.put("b", 100L);
    leader.matchIndexes.put("c", 40L);
    leader.unresponsive("b", "c");
    assertTrue(atLeader.unreplicated().isEmpty(), "b has every entry and may come back");
    leader.lastReplyAges.put("c", Duration.ZERO);
    assertEquals(600, atLeader.unreplicated().orElseThrow().getBytes());
  }

  @Test
  void unknownLagIsNotReportedAsZero() {
    broadcast(true);
    ReplicaStatus replica = atReplica();
    assertEquals(-1, replica.getLagMs());
    assertEquals(-1, replica.getCatchUpMs());
    assertFalse(replica.hasLagEntries());
    assertFalse(replica.hasLagOperations());
    assertFalse(replica.hasLagBytes());
    assertFalse(replica.hasLastContactMs());
  }

  @Test
  void aSlowReplicaLagsStopsServingReadsAndRecovers() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    AtomicLong changes = new AtomicLong();
    atLeader.onRotationChange(changes::incrementAndGet);
    applied(40);
    sinceNextCommit = Optional.of(Duration.ofMillis(1_001));
    broadcast(true);
    assertEquals("lagging", atLeader().getReplicaState());
    assertEquals("lagging", atReplica().getReplicaState());
    assertEquals(60, atReplica().getLagEntries());
    assertEquals(960, atReplica().getLagOperations());
    assertEquals(600, atReplica().getLagBytes());
    assertTrue(atLeader.servesReads("b"));
    sinceNextCommit = Optional.of(Duration.ofMillis(10_001));
    broadcast(true);
    assertFalse(atLeader.servesReads("b"));
    assertFalse(atReplica.servesReads("b"));
    assertEquals(1, changes.get());
    applied(100);
    broadcast(true);
    assertEquals("connected", atReplica().getReplicaState());
    assertTrue(atLeader.servesReads("b"));
    assertEquals(2, changes.get());
  }

  @Test
  void aPartitionedReplicaReportsTheSameStateAsTheLeader() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    applied(100);
    broadcast(true);
    for (var step :
        new Object[][] {
          {2, "lagging", true}, {11, "lagging", false}, {61, "disconnected", false}
        }) {
      Duration sinceContact = Duration.ofSeconds((int) step[0]);
      leader.lastReplyAges.put("b", sinceContact);
      advanceClock(sinceContact);
      broadcast(false);
      assertEquals(step[1], atLeader().getReplicaState());
      assertEquals(step[1], atReplica().getReplicaState());
      assertEquals(-1, atLeader().getCatchUpMs());
      assertEquals(step[2], atLeader.servesReads("b"));
      assertEquals(step[2], atReplica.servesReads("b"));
      assertEquals(sinceContact.toMillis(), atReplica().getLagMs(), "the data may be this stale");
      assertFalse(atReplica().hasLagEntries());
      advanceClock(sinceContact.negated());
    }
  }

  @Test
  void aNormalGapBetweenHeartbeatsDoesNotCountAsLag() {
    leader.minElectionTimeout = Duration.ofSeconds(20);
    leader.lastReplyAges.put("b", Duration.ofSeconds(9));
    applied(100);
    broadcast(true);
    assertEquals("connected", atLeader().getReplicaState());
  }

  @Test
  void aReplicaInFullSyncServesNoReads() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    lagMonitor.onProgress(Progress.newBuilder().setNodeId("b").setSyncing(true).build());
    broadcast(true);
    assertEquals("syncing", atLeader().getReplicaState());
    assertFalse(atReplica.servesReads("b"));
  }

  @Test
  void estimatesCatchUpTimeFromRecentRates() {
    CatchUpEstimator catchUp = new CatchUpEstimator();
    OptionalLong estimate = OptionalLong.empty();
    for (long second = 0; second <= 60; second++) {
      estimate = catchUp.update(second * 1_000_000_000, 300 * second, 100_000 + 100 * second);
    }
    assertEquals(88_000 / 200, estimate.orElseThrow() / 1000.0, 1);
    assertEquals(
        OptionalLong.empty(), new CatchUpEstimator().update(1, 5, 10), "no rate is known yet");
  }

  @Test
  void entriesWithoutClientWritesAreNotAtRisk() {
    leader.lastReplyAges.put("b", Duration.ZERO);
    applied(1000);
    leader.matchIndexes.put("b", 99L);
    assertEquals(Optional.empty(), atLeader.unreplicated());
  }
}
