package io.quorate.server.cluster.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.peer.PeerStatusClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeaderIsolationTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").caughtUp("b", "c").lead(5);
  private final StepDownAnnouncements intents = new StepDownAnnouncements();
  private final MembershipChanger membership =
      new MembershipChanger(raft, () -> intents.requireNoIsolation(raft));
  private final Map<String, String> conditions = new HashMap<>(Map.of("a", "leader"));
  private final PeerStatusClient probe =
      (id, _) -> CompletableFuture.supplyAsync(() -> status(id), Runnable::run);
  private final List<Runnable> cleanups = new ArrayList<>();
  private final LeaderIsolation isolation =
      new LeaderIsolation(
          raft,
          membership,
          intents,
          intents::add,
          probe,
          () -> {},
          Duration.ofSeconds(2),
          cleanups::add);

  private NodeStatus status(String id) {
    var status = NodeStatus.newBuilder().setId(id).setNodeId(id);
    status.setRole("follower").setState("running").getElectionTimeoutBuilder().setMaxMs(10);
    String condition = conditions.getOrDefault(id, "running");
    switch (condition) {
      case "unreachable" -> throw RequestException.unavailable(id + " is down");
      case "leader", "witness" -> status.setRole(condition);
      default -> status.setState(condition).setCannotAppend(condition.equals("recovering"));
    }
    return status.build();
  }

  private IsolateLeaderReply isolate(IsolateLeaderRequest.Builder request) {
    var cluster = new StatusService("test", raft, () -> status("a"), probe, Map::of);
    var deadline = Deadline.after(Duration.ofMinutes(1));
    isolation.validate(request.build());
    return isolation.isolate(
        request.build(), "alice", () -> cluster.cluster(deadline).join(), deadline);
  }

  private void assertRejected(String reason, IsolateLeaderRequest.Builder request) {
    var error = assertThrows(RequestException.class, () -> isolate(request)).error();
    assertTrue(error.getMessage().contains(reason), error::getMessage);
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertFalse(raft.isIsolated());
    assertTrue(raft.tentativeAcks);
    assertEquals(Optional.empty(), intents.announcementBefore(5, 6));
  }

  private static IsolateLeaderRequest.Builder request() {
    return IsolateLeaderRequest.newBuilder();
  }

  @Test
  void theDefaultDurationExceedsTheLongestElectionTimeout() {
    assertEquals(10_000, isolate(request()).getDurationMs());
    assertTrue(raft.isIsolated());
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, 60_001})
  void rejectsADurationOutsideTheLimits(long durationMs) {
    assertRejected("duration_ms must be from 1 to 60000", request().setDurationMs(durationMs));
  }

  @Test
  void refusesWithAnAppointedPrimary() {
    raft.hasPrimary = true;
    assertRejected("appointed primary", request());
  }

  @Test
  void refusesDuringAMembershipChange() {
    raft.configurationIndex = raft.commitIndex + 1;
    assertRejected("a membership change is in progress", request());
    raft.configurationIndex = raft.commitIndex;
    raft.joint(Set.of("a", "b", "c"), Set.of("a", "b"));
    assertRejected("a membership change is in progress", request());
  }

  @ParameterizedTest
  @CsvSource({
    "running,  unreachable, c is unreachable",
    "running,  recovering,  c is recovering",
    "running,  halted,      c is halted",
    "draining, witness,     'b is draining, c (witness) is running'"
  })
  void refusesIfTheOthersCouldNotElectALeader(String b, String c, String reason) {
    conditions.putAll(Map.of("b", b, "c", c));
    assertRejected(reason, request());
  }

  @Test
  void refusesWithTwoVoters() {
    raft.voters("a", "b");
    assertRejected("requires 3 voters, but the cluster has 2", request());
  }

  @Test
  void noMembershipChangeStartsDuringAnIsolation() {
    isolate(request());
    var failure =
        assertThrows(
            RequestException.class,
            () -> membership.change("test", Deadline.after(Duration.ZERO), _ -> Optional.empty()));
    assertTrue(failure.error().getMessage().startsWith("a is isolated"), failure::toString);
  }

  @Test
  void anIsolationWithoutAnElectionIsNotTheCauseOfALaterOne() {
    isolate(request().setDurationMs(1));
    assertFalse(raft.tentativeAcks);
    cleanups.forEach(Runnable::run);
    assertTrue(raft.tentativeAcks);
    assertEquals(Optional.empty(), intents.announcementBefore(5, 6));
  }
}
