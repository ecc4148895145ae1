package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.CopiesWord;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.v1.AtRisk;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.transport.peer.FakePeerTransport;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The leader a and its replica b, each with its own clock. */
class ReplicaStatusPublisherTest {
  private static final ReplicaClassifier RULES =
      new ReplicaClassifier(Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofSeconds(60));

  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000); // it wraps
  private final FakePeerTransport links = new FakePeerTransport();
  private final FakeReplicator leader = new FakeReplicator("a").voters("a", "b").lead(5);
  private final FakeReplicator follower = new FakeReplicator("b").voters("a", "b").follow("a", 5);
  private Optional<Duration> sinceNextCommit = Optional.of(Duration.ZERO);
  private final ReplicaLagMonitor watch = watch(leader);
  private final ReplicaStatusPublisher atLeader =
      new ReplicaStatusPublisher(
          leader, RULES, watch, links, CopiesWord::getDefaultInstance, _ -> false, nanos::get);
  private final ReplicaStatusPublisher atReplica =
      new ReplicaStatusPublisher(
          follower,
          RULES,
          watch(follower),
          new FakePeerTransport(),
          CopiesWord::getDefaultInstance,
          _ -> false,
          nanos::get);

  private ReplicaLagMonitor watch(FakeReplicator replicator) {
    return new ReplicaLagMonitor(
        replicator,
        RULES,
        new ReplicaLagMonitor.Front(
            () -> 100,
            () -> 1000,
            index -> sinceNextCommit,
            index -> OptionalLong.of((100 - index) * 10),
            peer -> 4096),
        "witness"::equals,
        nanos::get);
  }

  /** The leader looks, and its word arrives or not. */
  private void look(boolean arrives) {
    for (int tick = 0; tick < 20; tick++) {
      atLeader.run();
      atReplica.run();
    }
    if (arrives) {
      atReplica.told(links.told.getLast().news().getReplicas().getReplicasList());
    }
  }

  private void applied(long index) {
    watch.progress(
        Progress.newBuilder().setNodeId("b").setAppliedIndex(index).setOperations(index).build());
  }

  private void pass(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  private ReplicaStatus atLeader() {
    return atLeader.all().getFirst();
  }

  private ReplicaStatus atReplica() {
    return atReplica.self().orElseThrow();
  }

  @Test
  void aReplicaThatHasAllIsConnectedOnBothNodes() {
    leader.silences.put("b", Duration.ZERO);
    applied(100);
    look(true);
    for (ReplicaStatus replica : new ReplicaStatus[] {atLeader(), atReplica()}) {
      assertEquals("connected", replica.getReplicaState());
      assertEquals(0, replica.getLagMs());
      assertEquals(0, replica.getCatchUpMs());
      assertEquals(4096, replica.getLogBytesSent());
      assertTrue(replica.hasLastHeardMs());
      assertTrue(replica.getServesReads());
    }
  }

  @Test
  void whatOnlyTheLeaderHasOnDiskIsAtRisk() {
    leader.silences.put("b", Duration.ZERO);
    leader.matchIndexes.put("b", 100L);
    assertTrue(atLeader.atRisk().isEmpty());
    applied(40);
    leader.matchIndexes.put("b", 40L);
    sinceNextCommit = Optional.of(Duration.ofSeconds(3));
    AtRisk risk = atLeader.atRisk().orElseThrow();
    assertEquals(960, risk.getOperations());
    assertEquals(600, risk.getBytes());
    assertEquals(3000, risk.getAgeMs());
    assertTrue(atReplica.atRisk().isEmpty());
  }

  @Test
  void whatAWitnessHasIsAtRiskNevertheless() {
    leader.voters("a", "b", "witness");
    leader.silences.put("witness", Duration.ZERO);
    leader.matchIndexes.put("witness", 100L);
    leader.matchIndexes.put("b", 40L);
    leader.silent("b");
    assertEquals(600, atLeader.atRisk().orElseThrow().getBytes());
  }

  @Test
  void whatAMemberHasThatIsAwayCountsOnlyWhileNoOtherIsInReach() {
    leader.voters("a", "b", "c");
    leader.matchIndexes.put("b", 100L);
    leader.matchIndexes.put("c", 40L);
    leader.silent("b", "c");
    assertTrue(atLeader.atRisk().isEmpty(), "b has all, and may come back");
    leader.silences.put("c", Duration.ZERO);
    assertEquals(600, atLeader.atRisk().orElseThrow().getBytes());
  }

  @Test
  void whatNobodyKnowsIsNotToldAsNothing() {
    look(true);
    ReplicaStatus replica = atReplica();
    assertEquals(-1, replica.getLagMs());
    assertEquals(-1, replica.getCatchUpMs());
    assertFalse(replica.hasLagEntries());
    assertFalse(replica.hasLagOperations());
    assertFalse(replica.hasLagBytes());
    assertFalse(replica.hasLastHeardMs());
  }

  @Test
  void aSlowReplicaLagsThenServesNoReadsAndComesBack() {
    leader.silences.put("b", Duration.ZERO);
    AtomicLong changes = new AtomicLong();
    atLeader.onRotationChange(changes::incrementAndGet);
    applied(40);
    sinceNextCommit = Optional.of(Duration.ofMillis(1_001));
    look(true);
    assertEquals("lagging", atLeader().getReplicaState());
    assertEquals("lagging", atReplica().getReplicaState());
    assertEquals(60, atReplica().getLagEntries());
    assertEquals(960, atReplica().getLagOperations());
    assertEquals(600, atReplica().getLagBytes());
    assertTrue(atLeader.serveReads("b"));
    sinceNextCommit = Optional.of(Duration.ofMillis(10_001));
    look(true);
    assertFalse(atLeader.serveReads("b"));
    assertFalse(atReplica.serveReads("b"));
    assertEquals(1, changes.get());
    applied(100);
    look(true);
    assertEquals("connected", atReplica().getReplicaState());
    assertTrue(atLeader.serveReads("b"));
    assertEquals(2, changes.get());
  }

  @Test
  void aReplicaThatIsCutOffKnowsItAsTheLeaderDoes() {
    leader.silences.put("b", Duration.ZERO);
    applied(100);
    look(true);
    for (var step :
        new Object[][] {
          {2, "lagging", true}, {11, "lagging", false}, {61, "disconnected", false}
        }) {
      Duration silence = Duration.ofSeconds((int) step[0]);
      leader.silences.put("b", silence);
      pass(silence);
      look(false);
      assertEquals(step[1], atLeader().getReplicaState());
      assertEquals(step[1], atReplica().getReplicaState());
      assertEquals(step[2], atLeader.serveReads("b"));
      assertEquals(step[2], atReplica.serveReads("b"));
      assertEquals(silence.toMillis(), atReplica().getLagMs(), "it may be that old");
      assertFalse(atReplica().hasLagEntries());
      pass(silence.negated());
    }
  }

  @Test
  void aPauseBetweenHeartbeatsIsNoSilence() {
    leader.minElectionTimeout = Duration.ofSeconds(20);
    leader.silences.put("b", Duration.ofSeconds(9));
    applied(100);
    look(true);
    assertEquals("connected", atLeader().getReplicaState());
  }

  @Test
  void whoIsGivenAStateSyncsAndIsNotRead() {
    leader.silences.put("b", Duration.ZERO);
    watch.progress(Progress.newBuilder().setNodeId("b").setSyncing(true).build());
    look(true);
    assertEquals("syncing", atLeader().getReplicaState());
    assertFalse(atReplica.serveReads("b"));
  }

  @Test
  void theTimeToCatchUpIsThatOfTheLastSeconds() {
    CatchUpEstimator catchUp = new CatchUpEstimator();
    OptionalLong left = OptionalLong.empty();
    for (long second = 0; second <= 60; second++) {
      left = catchUp.look(second * 1_000_000_000, 300 * second, 100_000 + 100 * second);
    }
    assertEquals(88_000 / 200, left.orElseThrow() / 1000.0, 1);
    assertEquals(
        OptionalLong.empty(), new CatchUpEstimator().look(1, 5, 10), "no pace is known yet");
  }

  @Test
  void entriesWithoutClientWritesAreNotAtRisk() {
    leader.silences.put("b", Duration.ZERO);
    applied(1000);
    leader.matchIndexes.put("b", 99L);
    assertEquals(Optional.empty(), atLeader.atRisk());
  }
}
