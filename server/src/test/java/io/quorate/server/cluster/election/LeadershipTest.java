package io.quorate.server.cluster.election;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Tests leadership transfers and draining on node a, the leader of {a, b, c}. */
class LeadershipTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").lead(5).caughtUp("b", "c");
  private final Map<String, String> states =
      new ConcurrentHashMap<>(Map.of("b", "running", "c", "running"));
  private final Map<String, Integer> priorities = new ConcurrentHashMap<>();
  private final Map<String, Long> starts = new ConcurrentHashMap<>();
  private final List<LeadershipIntent> announced = new ArrayList<>();
  private final List<String> prepared = new CopyOnWriteArrayList<>();
  private final Set<String> neverReady = ConcurrentHashMap.newKeySet();
  private final Set<String> frozen = ConcurrentHashMap.newKeySet();
  private final Map<String, String> statesAfterPreparation = new ConcurrentHashMap<>();
  private final FakeNetwork network = new FakeNetwork();
  private final PeerHealth health =
      new PeerHealth(
          raft, network, network, () -> FakeNetwork.identity(peer("a")), Duration.ofSeconds(30));
  private final LeadershipTransferTargets targets =
      new LeadershipTransferTargets(
          raft,
          health,
          (id, timeout) ->
              states.containsKey(id)
                  ? CompletableFuture.completedFuture(
                      NodeStatus.newBuilder()
                          .setNodeId(id)
                          .setState(states.get(id))
                          .setPriority(priorities.getOrDefault(id, 100))
                          .setAppliedIndex(raft.matchIndex(id))
                          .setRecentStartMs(starts.getOrDefault(id, 0L))
                          .setLeaderReady(!neverReady.contains(id))
                          .build())
                  : CompletableFuture.failedFuture(RequestException.unavailable("no response")));
  private final LeadershipTransfer leadershipTransfer =
      new LeadershipTransfer(raft, targets, this::prepare, announced::add);

  private void prepare(PeerAddress target, List<PeerAddress> others, Deadline deadline) {
    others.forEach(other -> prepared.add(other.id()));
    prepared.add(target.id());
    states.putAll(statesAfterPreparation);
    if (frozen.contains(target.id())) {
      throw RequestException.refused("no response");
    }
  }

  private static Deadline soon() {
    return Deadline.after(Duration.ofSeconds(2));
  }

  private List<String> order() {
    return targets.rank().eligible().stream().map(PeerAddress::id).toList();
  }

  private static String rejectionMessage(org.junit.jupiter.api.function.Executable call) {
    RequestException failure = assertThrows(RequestException.class, call);
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    return failure.error().getMessage();
  }

  @Test
  void ranksByPriorityThenBacklogThenUptime() {
    starts.put("c", 1000L);
    assertEquals(List.of("b", "c"), order(), "c has just started");
    raft.commitIndex = 500;
    raft.matchIndexes.put("c", 500L);
    assertEquals(List.of("c", "b"), order(), "b has a backlog");
    priorities.put("b", 1);
    assertEquals(List.of("b", "c"), order());
  }

  @Test
  void skipsUnresponsiveLaggingDrainingAndUnhealthyVoters() {
    raft.unresponsive("b");
    assertEquals(List.of("c"), order());
    raft.caughtUp("b").commitIndex = 5000;
    raft.matchIndexes.put("c", 5000L);
    assertEquals(List.of("c"), order(), "b is 4900 entries behind");
    raft.matchIndexes.put("b", 5000L);
    for (String state :
        List.of(
            "draining", "disk_full", "disk_stalled", "halted", "stopped", "syncing", "starting")) {
      states.put("b", state);
      assertEquals(List.of("c"), order(), state);
    }
    states.remove("b");
    assertEquals(List.of("c"), order(), "b does not respond to status requests");
  }

  @Test
  void aLearnerIsNeverChosen() {
    raft.members(List.of(peer("a"), peer("b")), List.of(peer("c")));
    assertEquals(List.of("b"), order());
    assertTrue(
        rejectionMessage(() -> leadershipTransfer.transferTo(peer("c"), "transfer", "", soon()))
            .contains("c is not a voter"));
  }

  @Test
  void capsTheTransferTimeoutDespiteALongDeadline() {
    var _ =
        leadershipTransfer.transferTo(
            peer("c"), "transfer", "", Deadline.after(Duration.ofMinutes(5)));
    assertTrue(raft.longestTransfer.toSeconds() <= 2, raft.longestTransfer::toString);
  }

  @Test
  void aTransferAnnouncesFirstAndReportsTheChange() {
    LeaderChange change = leadershipTransfer.transferTo(peer("c"), "transfer", "alice", soon());
    assertEquals("c", change.getLeader());
    assertEquals("a", change.getPrevious());
    assertEquals(6, change.getTerm());
    assertEquals(
        List.of(
            LeadershipIntent.newBuilder()
                .setNodeId("a")
                .setTerm(5)
                .setTrigger("transfer")
                .setRequestedBy("alice")
                .setTarget("c")
                .build()),
        announced);
  }

  @Test
  void rejectsAnIneligibleTargetWithoutAnnouncing() {
    raft.commitIndex = 5000;
    assertTrue(
        rejectionMessage(() -> leadershipTransfer.transferTo(peer("b"), "transfer", "", soon()))
            .contains("b is 4900 entries behind"));
    assertEquals(List.of(), announced);
    assertEquals(List.of(), raft.transfers);
  }

  @Test
  void stepDownWaitsForAMembershipChangeThatIsAboutToCommit() throws Exception {
    raft.configurationIndex = raft.commitIndex + 1;
    var change =
        new FutureTask<>(() ->
            leadershipTransfer.stepDown("step_down", "", Deadline.after(Duration.ofMinutes(1))));
    Thread caller = Thread.ofPlatform().start(change);
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> change.isDone() || caller.getState() == Thread.State.TIMED_WAITING);

    raft.matchIndexes.put("c", raft.configurationIndex);
    raft.commitIndex = raft.configurationIndex;

    assertEquals("c", change.get().getLeader());
  }

  @Test
  void reportsTheWinnerIfAnotherVoterIsElected() {
    raft.failedTransfers.put("c", new FakeReplicator.FailedTransfer("b", transferTimedOut()));
    LeaderChange change = leadershipTransfer.transferTo(peer("c"), "transfer", "", soon());
    assertEquals("b", change.getLeader());
    assertEquals("a", change.getPrevious());
    assertEquals(6, change.getTerm());
  }

  @Test
  void transferFailsIfThisNodeIsElectedAgain() {
    starts.put("c", 1000L);
    raft.failedTransfers.put("b", new FakeReplicator.FailedTransfer("a", transferTimedOut()));
    assertTrue(
        rejectionMessage(() -> leadershipTransfer.transferTo(peer("b"), "transfer", "", soon()))
            .startsWith("b did not take over"));
    assertEquals("c", leadershipTransfer.stepDown("step_down", "", soon()).getLeader());
  }

  @Test
  void reportsTheSuccessorOfATargetThatFailsBeforeItIsReady() throws Exception {
    neverReady.add("b");
    var change =
        new FutureTask<>(() ->
            leadershipTransfer.transferTo(
                peer("b"), "transfer", "", Deadline.after(Duration.ofMinutes(1))));
    Thread caller = Thread.ofPlatform().start(change);
    await()
        .until(() ->
            raft.leadership().leader().equals("b")
                && caller.getState() == Thread.State.TIMED_WAITING);
    raft.follow("c", 7);
    assertEquals("c", change.get().getLeader());
  }

  @Test
  void transferFailsIfNoNewLeaderIsElected() {
    raft.failedTransfers.put("c", new FakeReplicator.FailedTransfer("", transferTimedOut()));
    RequestException failure =
        assertThrows(
            RequestException.class,
            () -> leadershipTransfer.transferTo(peer("c"), "transfer", "", soon()));
    assertEquals("the transfer to c timed out", failure.error().getMessage());
    assertEquals(
        List.of("transfer", ""),
        announced.stream().map(LeadershipIntent::getTrigger).toList(),
        "the announcement is withdrawn");
    assertTrue(raft.leadership().isLeader());
  }

  @Test
  void rejectedTransferFailsEvenIfLeadershipMoved() {
    raft.failedTransfers.put(
        "c", new FakeReplicator.FailedTransfer("b", RequestException.refused("not now")));
    assertEquals(
        "not now",
        rejectionMessage(() -> leadershipTransfer.transferTo(peer("c"), "transfer", "", soon())));
  }

  private static RequestException transferTimedOut() {
    return RequestException.timeout(Outcome.UNKNOWN, "the transfer to c timed out");
  }

  @Test
  void stepDownTriesTheNextVoterAfterARejection() {
    starts.put("c", 1000L);
    raft.rejectingTargets.add("b");
    assertEquals("c", leadershipTransfer.stepDown("step_down", "", soon()).getLeader());
    assertEquals(List.of("b", "c"), raft.transfers);
  }

  @Test
  void aRejectionDoesNotHideTheUnknownOutcomeOfAnEarlierAttempt() {
    starts.put("b", 1000L);
    raft.failedTransfers.put("c", new FakeReplicator.FailedTransfer("", transferTimedOut()));
    raft.rejectingTargets.add("b");
    var failure =
        assertThrows(
            RequestException.class, () -> leadershipTransfer.stepDown("step_down", "", soon()));
    assertEquals(List.of("c", "b"), raft.transfers);
    assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
  }

  @Test
  void anAttemptThatTakesEffectLateIsNotReportedAsNotApplied() {
    starts.put("b", 1000L);
    raft.failedTransfers.put("c", new FakeReplicator.FailedTransfer("", transferTimedOut()));
    LeadershipTransfer.Preparation electTheFirstTarget =
        (target, _, _) -> {
          if (target.id().equals("b")) {
            raft.follow("c", 6);
          }
        };
    var transfer = new LeadershipTransfer(raft, targets, electTheFirstTarget, announced::add);
    var failure =
        assertThrows(RequestException.class, () -> transfer.stepDown("step_down", "", soon()));
    assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
  }

  @Test
  void writesAreNotPausedForATargetThatDoesNotPrepare() {
    frozen.add("c");
    assertEquals("b", leadershipTransfer.stepDown("stop", "", soon()).getLeader());
    assertEquals(List.of("b", "c", "b"), prepared, "a stop also prepares the other voters");
    assertEquals(List.of("b"), raft.transfers);
  }

  @Test
  void skipsATargetThatBecomesIneligibleWhileItPrepares() {
    statesAfterPreparation.put("c", "disk_stalled");
    assertEquals("b", leadershipTransfer.stepDown("step_down", "", soon()).getLeader());
    assertEquals(List.of("b"), raft.transfers);
  }

  @Test
  void aStopWaitsForALaggingVoterButNotForAnUnresponsiveOne() {
    raft.voters("a", "b", "c", "d").unresponsive("d");
    raft.commitIndex = 5000;
    raft.matchIndexes.put("c", 5000L);
    assertEquals("c", leadershipTransfer.stepDown("stop", "", soon()).getLeader());
    assertEquals(List.of("b", "c"), prepared);
  }

  @Test
  void aLeaderThatIsUnfitToServeSkipsThePreparation() {
    assertTrue(leadershipTransfer.tryStepDown("data_mismatch", Duration.ofSeconds(2)));
    assertEquals(List.of(), prepared);
  }

  @Test
  void stepDownWithoutEligibleVotersListsAllReasons() {
    raft.unresponsive("b");
    states.put("c", "draining");
    String message = rejectionMessage(() -> leadershipTransfer.stepDown("step_down", "", soon()));
    assertTrue(
        message.contains("b is not responding to the leader") && message.contains("c is draining"),
        message);
    raft.voters("a");
    assertTrue(
        rejectionMessage(() -> leadershipTransfer.stepDown("step_down", "", soon()))
            .contains("no other voter"));
  }

  @Test
  void followerCannotStepDown() {
    raft.follow("b", 6);
    RequestException failure =
        assertThrows(
            RequestException.class, () -> leadershipTransfer.stepDown("step_down", "", soon()));
    assertEquals(ErrorCode.NOT_LEADER, failure.error().getCode());
    assertEquals("b:0", failure.error().getLeader());
  }

  @Test
  void shutdownTransfersLeadershipAndNeverThrows() {
    assertTrue(leadershipTransfer.tryStepDown("stop", Duration.ofSeconds(2)));
    assertEquals("stop", announced.getFirst().getTrigger());
    assertTrue(
        leadershipTransfer.tryStepDown("stop", Duration.ofSeconds(2)), "a is no longer the leader");
    assertEquals(1, announced.size());
    raft.lead(9).unresponsive("b", "c");
    assertFalse(leadershipTransfer.tryStepDown("stop", Duration.ofSeconds(2)));
  }

  @Test
  void rejectsATransferDuringAMembershipChange() {
    raft.joint(Set.of("a", "b"), Set.of("a", "b", "c"));
    assertTrue(
        rejectionMessage(() -> leadershipTransfer.stepDown("step_down", "", soon()))
            .contains("membership change"));
  }

  @Test
  void drainingNodeStepsDownAgainIfReelected() {
    try (DrainState drain = new DrainState(raft, leadershipTransfer)) {
      drain.begin("", soon());
      assertTrue(drain.isDraining());
      assertEquals(1, raft.transfers.size());
      raft.become(new Leadership(Role.LEADER, 8, "a", true));
      await().until(() -> raft.transfers.size() == 2);
      drain.undo();
      raft.become(new Leadership(Role.LEADER, 12, "a", true));
      assertFalse(drain.isDraining());
      assertTrue(raft.leadership().isLeader());
    }
  }

  /**
   * Simulates the background drain task transferring leadership before the operator's request does.
   */
  @Test
  void drainSucceedsIfLeadershipHasAlreadyMoved() {
    var failedTransfer =
        new FakeReplicator.FailedTransfer(
            "b", RequestException.notLeader("", "this node is not the leader"));
    raft.failedTransfers.putAll(Map.of("b", failedTransfer, "c", failedTransfer));
    try (DrainState drain = new DrainState(raft, leadershipTransfer)) {
      drain.begin("", soon());
      assertFalse(raft.leadership().isLeader());
    }
  }

  @Test
  void aRefusedDrainChangesNothing() {
    raft.unresponsive("b", "c");
    try (DrainState drain = new DrainState(raft, leadershipTransfer)) {
      rejectionMessage(() -> drain.begin("", soon()));
      assertFalse(drain.isDraining());

      raft.follow("b", 6);
      drain.begin("", soon());
      raft.lead(7).unresponsive("b", "c");
      rejectionMessage(() -> drain.begin("", soon()));
      assertTrue(drain.isDraining(), "an earlier drain remains in effect");
    }
  }

  @Test
  void aDrainWithAnUnknownOutcomeKeepsRetrying() {
    var timeout =
        new FakeReplicator.FailedTransfer("", RequestException.timeout(Outcome.UNKNOWN, "slow"));
    raft.failedTransfers.putAll(Map.of("b", timeout, "c", timeout));
    try (DrainState drain = new DrainState(raft, leadershipTransfer, Duration.ofMillis(10))) {
      var failure = assertThrows(RequestException.class, () -> drain.begin("", soon()));
      assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
      assertTrue(drain.isDraining());
      assertTrue(raft.leadership().isLeader());
      raft.failedTransfers.clear();
      await().until(() -> !raft.leadership().isLeader());
    }
  }
}
