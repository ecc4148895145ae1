package io.quorate.server.cluster.status;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MemberIssue;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PeerConnectionStatus;
import io.quorate.proto.v1.PeerContact;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests cluster status and ok-to-stop as computed by node a, in the cluster {a, b, c} unless a test
 * changes the membership.
 */
class StatusTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").lead(5);
  private final Map<String, NodeStatus> nodes = new HashMap<>();
  private final Map<String, NodeStatus> lastKnown = new HashMap<>();

  StatusTest() {
    node("a", "leader", 100);
    node("b", "follower", 100);
    node("c", "follower", 100);
  }

  private void node(String id, String role, long applied) {
    nodes.put(
        id,
        NodeStatus.newBuilder()
            .setId(id)
            .setNodeId(id)
            .setRole(role)
            .setState("running")
            .setTerm(5)
            .setLeader("a")
            .setLeaderReady(role.equals("leader"))
            .setCommitIndex(100)
            .setAppliedIndex(applied)
            .setOperations(applied * 2)
            .setTimeMs(1_000_000 + applied * 10)
            .build());
  }

  private RequestException probeFailure = RequestException.unavailable("no response");

  private NodeStatus get(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private void state(String id, String state) {
    nodes.put(id, get(id).toBuilder().setState(state).build());
  }

  private StatusService service() {
    return new StatusService(
        "c",
        raft,
        () -> nodes.get("a"),
        (id, timeout) ->
            nodes.containsKey(id)
                ? CompletableFuture.completedFuture(nodes.get(id))
                : CompletableFuture.failedFuture(probeFailure),
        () -> lastKnown);
  }

  private ClusterStatus status() {
    return service().cluster(Deadline.after(Duration.ofSeconds(1))).join();
  }

  private OkToStopReply okToStop(String node) {
    return service().okToStop(node, Deadline.after(Duration.ofSeconds(1))).join();
  }

  private NodeStatus of(String id) {
    return status().getNodesList().stream()
        .filter(node -> node.getId().equals(id))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aClusterWithAnUnreachableMemberIsWritableButNotHealthy() {
    assertTrue(status().getHealthy());
    nodes.remove("c");
    assertTrue(status().getWritable());
    assertFalse(status().getHealthy());
  }

  private void fault(String id, FaultKind kind, String peer, String reason) {
    var fault = kind.fault(reason, Duration.ofSeconds(2)).toBuilder().setPeerId(peer);
    nodes.put(id, get(id).toBuilder().addFaults(fault).build());
  }

  @Test
  void faultyLinksAreAttributedToTheMemberThatHasMostOfThem() {
    fault("a", FaultKind.PEER_LINK, "c", "no response from c");
    fault("b", FaultKind.RAFT_LINK, "c", "no Raft connection to c");
    assertEquals("running", of("a").getState());
    assertEquals("running", of("b").getState());
    assertEquals("degraded", of("c").getState());
    assertEquals(
        "a has had no response from c; b has had no Raft connection to c", of("c").getReason());
    assertTrue(status().getWritable());
    assertFalse(status().getHealthy());
    assertEquals(0, status().getFailureTolerance());
    assertTrue(okToStop("c").getOk());
    assertFalse(okToStop("a").getOk());
    assertFalse(okToStop("b").getOk());
  }

  @Test
  void aVoterThatAnswersOnlyHeartbeatsIsNotCountedOn() {
    nodes.put(
        "a",
        get("a").toBuilder()
            .clearPeerContacts()
            .addPeerContacts(PeerContact.newBuilder().setPeerId("b"))
            .addPeerContacts(PeerContact.newBuilder().setPeerId("c"))
            .build());
    nodes.remove("c");
    fault("a", FaultKind.PEER_LINK, "c", "no response from c");
    assertEquals(0, status().getFailureTolerance());
    fault("a", FaultKind.READ, "", "no read");
    assertEquals(List.of("degraded", "no read"), List.of(of("a").getState(), of("a").getReason()));
  }

  @Test
  void aLeaderThatCommitsNothingIsNotWritableAndMayBeStopped() {
    fault("a", FaultKind.COMMIT, "", "nothing is committed");
    fault("b", FaultKind.READ, "", "no read");
    assertEquals("leader a makes no progress: nothing is committed", status().getReason());
    assertTrue(okToStop("a").getOk());
    assertFalse(okToStop("b").getOk());
  }

  @Test
  void aVoterThatCannotReadIsNotCountedOn() {
    fault("b", FaultKind.READ, "", "no read");
    assertEquals("lagging", of("b").getState());
    assertEquals(0, status().getFailureTolerance());
    assertEquals("without c, the majority would depend on b: no read", okToStop("c").getReason());
  }

  @Test
  void anElectionIsClaimedOnlyIfThereIsACandidate() {
    node("a", "follower", 100);
    nodes.put("a", get("a").toBuilder().setLeader("c").build());
    nodes.put("b", get("b").toBuilder().setLeader("").build());
    nodes.remove("c");
    assertEquals("no leader: a follows c, which does not respond to a", status().getReason());
    node("b", "candidate", 100);
    assertEquals("no leader: an election is in progress", status().getReason());
  }

  @Test
  void anUnreachableMemberKeepsWhatItLastReported() {
    lastKnown.put(
        "c",
        get("c").toBuilder()
            .setRole("witness")
            .setVersion("1.0")
            .setRegion("west")
            .setState("disk_stalled")
            .setReason("the disk is slow")
            .build());
    nodes.remove("c");
    NodeStatus c = of("c");
    assertEquals(
        List.of("unreachable", "witness", "1.0", "west", 100L),
        List.of(c.getState(), c.getRole(), c.getVersion(), c.getRegion(), c.getAppliedIndex()));
    assertEquals(
        "not responding; its last state was disk_stalled: the disk is slow", c.getReason());
  }

  @Test
  void aConfigurationMismatchIsUnhealthyAndAllowsStoppingOnlyThatMember() {
    var leader = get("a").toBuilder();
    leader.addConfigurationMismatchesBuilder().setPeerId("b").setReason("b differs");
    nodes.put("a", leader.build());
    assertTrue(status().getWritable());
    assertFalse(status().getHealthy());
    assertEquals(List.of("b differs"), status().getWarningsList());
    assertFalse(okToStop("a").getOk());
    assertEquals("b differs", okToStop("c").getReason());
    assertTrue(okToStop("b").getOk());
    nodes.remove("c");
    assertFalse(okToStop("b").getOk());
  }

  @Test
  void theSummaryCountsALaggingReplicaAsConnectedAndOmitsWitnesses() {
    node("c", "witness", 100);
    node("b", "follower", 90);
    nodes.put("b", get("b").toBuilder().setReplicaState("lagging").setLagMs(1500).build());
    var summary = status().getSummary();
    assertEquals("a", summary.getPrimaryId());
    assertEquals(List.of("b"), summary.getReplicaIdsList());
    assertEquals(1, summary.getConnectedReplicas());
    assertEquals(1500, summary.getMaxLagMs());
    assertEquals(20, summary.getMaxLagOperations());
    assertFalse(summary.getUpToDate());
  }

  @Test
  void membersThatCanReplaceTheLeaderAreStandbys() {
    assertEquals("", of("a").getStandby());
    assertEquals("hot", of("b").getStandby());
    nodes.put("b", get("b").toBuilder().setReadWeight(0).build());
    assertEquals("warm", of("b").getStandby());
    nodes.put("b", get("b").toBuilder().setPriority(1).build());
    assertEquals("dedicated", of("b").getStandby());
    state("b", "draining");
    assertEquals("", of("b").getStandby());
    for (String role : List.of("witness", "learner")) {
      node("c", role, 100);
      assertEquals("", of("c").getStandby());
    }
  }

  @Test
  void aWaitingReplacementIsAWarning() {
    nodes.put("a", get("a").toBuilder().addWaitingReplacements("c is waiting").build());
    assertEquals(List.of("c is waiting"), status().getWarningsList());
  }

  @Test
  void aHealthyClusterIsWritableAndToleratesOneFailure() {
    ClusterStatus status = status();
    assertTrue(status.getWritable());
    assertEquals("", status.getReason());
    assertEquals(1, status.getFailureTolerance());
    assertEquals("a", status.getLeader());
    assertEquals(100, status.getCommitIndex());
    assertEquals(
        List.of("a", "b", "c"), status.getNodesList().stream().map(NodeStatus::getId).toList());
    assertTrue(
        status.getNodesList().stream()
            .allMatch(node -> node.getVoter() && node.getReachable() && node.getLagMs() == 0));
  }

  @Test
  void theLocalToleranceDependsOnlyOnTheLeadersHeartbeats() {
    nodes.remove("b");
    nodes.remove("c");
    NodeStatus.Builder leader = get("a").toBuilder();
    leader.addPeerContactsBuilder().setPeerId("b").setSinceContactMs(10);
    leader.addPeerContactsBuilder().setPeerId("c").setSinceContactMs(10);
    nodes.put("a", leader.build());
    assertEquals(1, service().localFailureTolerance());

    leader.getPeerContactsBuilder(1).setSinceContactMs(60_000);
    nodes.put("a", leader.build());
    assertEquals(0, service().localFailureTolerance());
  }

  @Test
  void aNodeThatCannotAppendIsNotCounted() {
    nodes.put("b", get("b").toBuilder().setState("recovering").setCannotAppend(true).build());

    assertTrue(status().getWritable());
    assertEquals(0, status().getFailureTolerance());
    assertEquals(List.of(), status().getSuccessorsList());
    assertFalse(okToStop("c").getOk());
    assertTrue(okToStop("b").getOk());
  }

  @Test
  void listsAnUnresponsiveMemberAsUnreachable() {
    nodes.remove("c");
    ClusterStatus status = status();
    assertTrue(status.getWritable());
    assertEquals(0, status.getFailureTolerance());
    NodeStatus c = of("c");
    assertFalse(c.getReachable());
    assertEquals("unreachable", c.getState());
    assertEquals("c:0", c.getAddress());
    assertTrue(c.getVoter());
    assertEquals(-1, c.getLagMs(), "unknown lag is -1, not 0");
  }

  @Test
  void reportsAForeignNodeAtAMembersAddress() {
    nodes.remove("c");
    probeFailure =
        RequestException.of(
            ErrorCode.WRONG_CLUSTER,
            Outcome.NOT_APPLIED,
            "a node of another cluster answers at c:0");
    assertEquals("a node of another cluster answers at c:0", of("c").getReason());
  }

  /**
   * Sets the time since leader a last received a response from b and from c, independently of their
   * status responses.
   */
  private void setLastResponseAges(long silentMsOfB, long silentMsOfC) {
    nodes.put(
        "a",
        get("a").toBuilder()
            .addPeerContacts(PeerContact.newBuilder().setPeerId("b").setSinceContactMs(silentMsOfB))
            .addPeerContacts(PeerContact.newBuilder().setPeerId("c").setSinceContactMs(silentMsOfC))
            .build());
  }

  @Test
  void memberCutOffFromTheLeaderDoesNotCount() {
    setLastResponseAges(40, 34_000);
    assertEquals(0, status().getFailureTolerance());
    assertEquals("isolated", of("c").getState());
    assertEquals("leader a has received no response from it for 34000 ms", of("c").getReason());
    assertEquals("running", of("b").getState());
    assertFalse(okToStop("a").getOk());
    assertFalse(okToStop("b").getOk());
    assertTrue(okToStop("c").getOk());
  }

  @Test
  void okToStopWarnsAboutUnreplicatedWrites() {
    assertFalse(status().hasUnreplicated());
    nodes.put(
        "a",
        Objects.requireNonNull(nodes.get("a")).toBuilder()
            .setUnreplicated(UnreplicatedWrites.newBuilder().setOperations(7).setBytes(900))
            .build());
    assertEquals(7, status().getUnreplicated().getOperations());
    assertTrue(
        okToStop("a").getConsequencesList().toString().contains("the last 7 acknowledged writes"));
  }

  @Test
  void longHeartbeatIntervalDoesNotCountAsLostContact() {
    raft.minElectionTimeout = Duration.ofSeconds(20);
    setLastResponseAges(40, 9_000);
    assertEquals("running", of("c").getState());
    assertEquals(1, status().getFailureTolerance());
  }

  @Test
  void ambiguousNameRequiresAnId() {
    raft.members(List.of(peer("a"), peer("b"), peer("c1", "c"), peer("c2", "c")), List.of());
    var failure = assertThrows(CompletionException.class, () -> okToStop("c"));
    assertEquals(
        "2 members match c; specify one by its ID: c1 (at c:0) or c2 (at c:0)",
        assertInstanceOf(RequestException.class, failure.getCause()).error().getMessage());
    assertEquals(1, okToStop("c2").getConsequencesCount(), "c2 is unreachable");
  }

  @Test
  void memberReachableOnlyFromTheLeaderStillCounts() {
    setLastResponseAges(40, 50);
    nodes.remove("c");
    assertEquals(1, status().getFailureTolerance());
    assertEquals("unreachable", of("c").getState());
    assertFalse(okToStop("b").getOk(), "c may have died since");
  }

  @Test
  void isolatedLeaderHasNoMajority() {
    setLastResponseAges(-1, 5000);
    assertEquals(
        "no majority: 1 of 3 voters can acknowledge writes; unavailable: b, c",
        status().getReason());
  }

  @Test
  void listsTheUnavailableVotersWithoutAMajority() {
    nodes.remove("b");
    nodes.remove("c");
    ClusterStatus status = status();
    assertFalse(status.getWritable());
    assertEquals(
        "no majority: 1 of 3 voters can acknowledge writes; unavailable: b, c", status.getReason());
    assertEquals(0, status.getFailureTolerance());
  }

  @Test
  void fullOrHaltedVoterDoesNotCountEvenIfReachable() {
    state("b", "disk_full");
    assertEquals(
        1, status().getFailureTolerance(), "b keeps acknowledging while it has space left");
    nodes.put("b", get("b").toBuilder().setRole("none").build());
    assertEquals(0, status().getFailureTolerance());
    state("c", "halted");
    assertFalse(status().getWritable());
    assertTrue(of("c").getReachable());
  }

  @Test
  void isNotWritableIfMostDisksAreFull() {
    state("a", "disk_full");
    assertTrue(status().getWritable());
    state("c", "disk_full");
    assertFalse(status().getWritable());
    assertTrue(status().getReason().startsWith("the disks of a, c are full"));
  }

  @Test
  void reportsNotWritableWithoutALeader() {
    node("a", "candidate", 90);
    assertEquals("no leader: an election is in progress", status().getReason());
    assertEquals("", status().getLeader());
    assertEquals(10, of("a").getLagEntries(), "behind the highest commit index known");
    nodes.put("a", get("a").toBuilder().setRole("leader").build());
    assertEquals("leader a is not ready yet", status().getReason());
  }

  @Test
  void reportsAnUnresponsivePrimaryAndReplicaStaleness() {
    raft.members(List.of(FakeReplicator.peer("b")), List.of(FakeReplicator.peer("a")));
    nodes.remove("b");
    node("a", "learner", 100);
    var replica = get("a").toBuilder().setLagMs(4000);
    replica.getReplicationBuilder().setMode("async");
    nodes.put("a", replica.build());

    assertEquals("b", status().getReplication().getPrimary());
    assertEquals(4000, of("a").getLagMs());
  }

  @ParameterizedTest
  @CsvSource({
    "b, APPEND, '', false",
    "b, PEER_LINK, a, false",
    "a, RAFT_LINK, b, false",
    "b, PEER_LINK, c, true",
    "a, PEER_LINK, c, true"
  })
  void aFaultyReplicaDoesNotCountTowardTheWriteQuorum(
      String reporter, FaultKind kind, String peer, boolean ok) {
    raft.members(List.of(peer("a")), List.of(peer("b"), peer("c")));
    var primary = get("a").toBuilder();
    primary
        .getReplicationBuilder()
        .setMode("semi-sync")
        .setMembers(2)
        .addAllMemberIds(List.of("a", "b", "c"));
    nodes.put("a", primary.build());
    node("b", "learner", 100);
    node("c", "learner", 100);
    fault(reporter, kind, peer, "a fault");
    assertEquals(ok, okToStop("c").getOk());
  }

  @Test
  void aHaltedPrimaryIsNotReportedAsUnreachable() {
    raft.members(List.of(FakeReplicator.peer("b")), List.of(FakeReplicator.peer("a")));
    node("a", "learner", 100);
    var primary = get("b").toBuilder().setRole("none").setState("halted").setReason("bad data");
    primary.getReplicationBuilder().setMode("async");
    nodes.put("b", primary.build());

    assertTrue(status().getReason().startsWith("the primary b has halted"), status().getReason());
  }

  @Test
  void prefersTheLeaderWithTheHigherTerm() {
    node("b", "leader", 100);
    nodes.put("b", get("b").toBuilder().setTerm(6).build());
    assertEquals("b", status().getLeader());
    assertEquals(6, status().getTerm());
  }

  private void setReplicaStatus(ReplicaStatus.Builder replica) {
    nodes.put("a", get("a").toBuilder().clearReplicas().addReplicas(replica).build());
  }

  @Test
  void reportsTheLagMeasuredByTheLeader() {
    node("b", "follower", 60);
    NodeStatus b = of("b");
    assertEquals(40, b.getLagEntries());
    assertEquals(80, b.getLagOperations());
    assertEquals(-1, b.getLagMs(), "the lag was not measured");
    assertFalse(b.hasLagBytes());
    var replicaStatus = ReplicaStatus.newBuilder().setNodeId("b").setReplicaState("connected");
    setReplicaStatus(replicaStatus.setLagMs(300).setLagBytes(4096));
    assertEquals(300, of("b").getLagMs());
    assertEquals(4096, of("b").getLagBytes());
    assertEquals("running", of("b").getState());
    setReplicaStatus(replicaStatus.setLagMs(8_000).clearLagBytes().setReplicaState("lagging"));
    assertFalse(of("b").hasLagBytes());
    assertEquals("lagging", of("b").getState());
    nodes.remove("b");
    assertEquals(
        8_000, of("b").getLagMs(), "the leader also reports the lag of an unresponsive member");
  }

  @Test
  void ordersSuccessorsByElectionPriority() {
    assertEquals(List.of("c", "b"), status().getSuccessorsList(), "as an election would decide");
    nodes.put("c", get("c").toBuilder().setPriority(2).build());
    nodes.put("b", get("b").toBuilder().setPriority(1).build());
    assertEquals(List.of("b", "c"), status().getSuccessorsList());
    nodes.remove("c");
    assertEquals(List.of(), status().getSuccessorsList(), "b alone is not a majority");
  }

  private void setRoundTrip(String from, String to, long microseconds) {
    var link = PeerConnectionStatus.newBuilder().setPeerId(to).setRoundTripUs(microseconds);
    nodes.put(from, get(from).toBuilder().addPeerConnections(link).build());
  }

  @Test
  void warnsAboutHighLatencyWithinARegion() {
    setRoundTrip("a", "b", 900);
    setRoundTrip("a", "c", 1_850);
    setRoundTrip("c", "a", 1_850);
    assertEquals(List.of(), status().getWarningsList(), "no regions are configured");
    nodes.replaceAll((id, node) -> node.toBuilder().setRegion("eu-west-1").build());
    assertEquals(
        List.of(
            "a and c in region eu-west-1 have a round-trip time of 1.8 ms, which adds to write"
                + " latency"),
        status().getWarningsList());
  }

  @Test
  void clocksAreComparedWithTheLeaders() {
    for (String id : List.of("a", "b")) {
      long wall = System.currentTimeMillis() + (id.equals("b") ? 3_600_000 : 0);
      nodes.put(id, get(id).toBuilder().setWallMs(wall).build());
    }
    assertEquals(0, of("a").getClockOffsetMs());
    assertTrue(Math.abs(of("b").getClockOffsetMs() - 3_600_000) < 60_000, of("b")::toString);
    assertFalse(of("c").hasClockOffsetMs(), "c does not report its time");
  }

  @Test
  void duringAJointConfigurationTheWorseMajorityCounts() {
    raft.joint(Set.of("a", "b", "c"), Set.of("a", "d", "e"));
    ClusterStatus status = status();
    assertFalse(status.getWritable());
    assertTrue(status.getReason().endsWith("unavailable: d, e"), status.getReason());
  }

  @Test
  void stoppingOneOfThreeIsOkButLeavesNoTolerance() {
    OkToStopReply reply = okToStop("b");
    assertTrue(reply.getOk(), reply::toString);
    assertEquals(0, reply.getFailureToleranceAfter());
    assertTrue(
        reply
            .getConsequencesList()
            .contains("the cluster cannot tolerate another voter failure while it is stopped"));
    assertTrue(reply.getConsequencesList().stream().anyMatch(text -> text.contains("ALL")));
  }

  @Test
  void stoppingTheLeaderIsOkAndMentionsTheTransfer() {
    OkToStopReply reply = okToStop("a");
    assertTrue(reply.getOk());
    assertTrue(reply.getConsequencesList().getFirst().contains("a is the leader"));
  }

  @Test
  void stoppingASecondOfThreeIsNotOk() {
    nodes.remove("c");
    OkToStopReply reply = okToStop("b");
    assertFalse(reply.getOk());
    assertEquals(
        "stopping b would leave no majority: only 1 of 3 voters (a) would remain, so reads and"
            + " writes would stop",
        reply.getReason());
    OkToStopReply down = okToStop("c");
    assertTrue(down.getOk(), "it is down already");
    assertTrue(down.getConsequencesList().getFirst().contains("does not affect"));
  }

  @Test
  void stoppingTheOnlyNodeIsNotOk() {
    raft.voters("a");
    assertFalse(okToStop("a").getOk());
    assertTrue(okToStop("a").getReason().contains("only reachable voter"));
  }

  @Test
  void stoppingALearnerNeverStopsWrites() {
    raft.members(List.of(peer("a"), peer("b")), List.of(peer("c")));
    OkToStopReply reply = okToStop("c");
    assertTrue(reply.getOk());
    assertTrue(
        reply.getConsequencesList().stream().anyMatch(text -> text.contains("does not vote")));
    assertFalse(okToStop("b").getOk());
  }

  @Test
  void stoppingIsNotOkIfTheMajorityIsAlreadyLost() {
    nodes.remove("b");
    nodes.remove("c");
    OkToStopReply reply = okToStop("b");
    assertFalse(reply.getOk());
    assertTrue(reply.getReason().contains("already lost its majority"));
  }

  @Test
  void warnsIfTheRemainingMajorityNeedsALaggingVoter() {
    node("c", "follower", 1);
    nodes.replaceAll((id, node) ->
        node.toBuilder().setCommitIndex(5000).setAppliedIndex(id.equals("c") ? 1 : 5000).build());
    OkToStopReply reply = okToStop("b");
    assertTrue(reply.getOk());
    assertTrue(
        reply.getConsequencesList().stream()
            .anyMatch(text -> text.contains("depends on a lagging voter")),
        reply::toString);
  }

  @Test
  void anUnknownNodeIsNotFound() {
    CompletionException failure = assertThrows(CompletionException.class, () -> okToStop("x"));
    RequestException cause = assertInstanceOf(RequestException.class, failure.getCause());
    assertEquals(ErrorCode.NOT_FOUND, cause.error().getCode());
  }

  @Test
  void showsTheLeadersPendingReasonUnlessTheMemberReportsItsOwn() {
    nodes.put(
        "a",
        get("a").toBuilder()
            .addMemberIssues(MemberIssue.newBuilder().setPeerId("b").setReason("b is behind"))
            .addMemberIssues(MemberIssue.newBuilder().setPeerId("c").setReason("c waits"))
            .build());
    nodes.put("c", get("c").toBuilder().setReason("its disk is full").build());
    assertEquals(
        List.of("", "b is behind", "its disk is full"),
        status().getNodesList().stream().map(NodeStatus::getReason).toList());
  }
}
