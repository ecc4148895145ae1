package io.quorate.server.cluster.admin;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.EntryVersions;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.RemoteCluster;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.FailureReport;
import io.quorate.server.cluster.election.FakeElectionSignals;
import io.quorate.server.cluster.election.LeadershipIntents;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.election.TransferTargets;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.membership.MembershipReconciler;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.cluster.membership.Reconfiguration;
import io.quorate.server.cluster.membership.Registration;
import io.quorate.server.cluster.status.StatusProbe;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Calls that arrive at a in {a, b, c}. */
class ClusterAdminTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").current("b", "c");
  private final List<String> forwarded = new ArrayList<>();
  private final List<LeadershipIntent> intents = new ArrayList<>();
  private final ClusterAdmin calls = calls();

  private ClusterAdmin calls() {
    FakeNetwork network = new FakeNetwork();
    Identity self = FakeNetwork.identity(peer("a"));
    FakeRegistry registry = new FakeRegistry(raft);
    PeerHealth health = new PeerHealth(raft, network, network, () -> self, Duration.ofSeconds(30));
    StatusProbe probe =
        (id, timeout) ->
            CompletableFuture.completedFuture(
                NodeStatus.newBuilder().setState("running").setLeaderReady(true).build());
    LeadershipTransfer handover =
        new LeadershipTransfer(raft, new TransferTargets(raft, health, probe), intents::add);
    Reconfiguration reconfiguration = new Reconfiguration(raft);
    Registration registration =
        new Registration(raft, registry, registry, health, () -> self, () -> false);
    MembershipReconciler steward =
        new MembershipReconciler(
            raft, reconfiguration, registration, health, registry, new EntryVersions(() -> 1));
    return new ClusterAdmin(
        raft,
        new StatusService("c", raft, NodeStatus::getDefaultInstance, probe),
        new ElectionRecorder(
            raft,
            registry,
            registry,
            new FakeElectionSignals(),
            new LeadershipIntents(),
            (former, term) -> FailureReport.NONE,
            InstantSource.system(),
            Runnable::run),
        handover,
        new DrainState(raft, handover),
        new MembershipAdmin(raft, reconfiguration, registration, steward, health, registry),
        new Remote(),
        (request, ids) ->
            ScrubReport.newBuilder().setResult(new TreeSet<>(ids).toString()).build());
  }

  private final class Remote implements RemoteCluster {
    private <T> CompletableFuture<T> sent(String what, String address, boolean marked, T reply) {
      assertTrue(marked, "a forwarded call is marked");
      forwarded.add(what + " to " + address);
      return CompletableFuture.completedFuture(reply);
    }

    private CompletableFuture<MembershipReply> sent(
        String what, String address, NodeRequest request) {
      return sent(
          what + " " + request.getNode(),
          address,
          request.getForwarded(),
          MembershipReply.newBuilder().setNode(request.getNode()).build());
    }

    @Override
    public CompletableFuture<LeaderChange> transferLeadership(
        String address, TransferRequest request, Deadline deadline) {
      return sent(
          "transfer " + request.getTarget(),
          address,
          request.getForwarded(),
          LeaderChange.getDefaultInstance());
    }

    @Override
    public CompletableFuture<LeaderChange> stepDown(
        String address, StepDownRequest request, Deadline deadline) {
      return sent("stepDown", address, request.getForwarded(), LeaderChange.getDefaultInstance());
    }

    @Override
    public CompletableFuture<MembershipReply> addNode(
        String address, AddNodeRequest request, Deadline deadline) {
      return sent(
          "add " + request.getAddress(),
          address,
          request.getForwarded(),
          MembershipReply.getDefaultInstance());
    }

    @Override
    public CompletableFuture<MembershipReply> removeNode(
        String address, NodeRequest request, Deadline deadline) {
      return sent("remove", address, request);
    }

    @Override
    public CompletableFuture<MembershipReply> promoteNode(
        String address, NodeRequest request, Deadline deadline) {
      return sent("promote", address, request);
    }

    @Override
    public CompletableFuture<MembershipReply> demoteNode(
        String address, NodeRequest request, Deadline deadline) {
      return sent("demote", address, request);
    }

    @Override
    public CompletableFuture<MembershipReply> drainNode(
        String address, NodeRequest request, Deadline deadline) {
      return sent("drain", address, request);
    }

    @Override
    public CompletableFuture<ScrubReport> scrub(
        String address, ScrubRequest request, Deadline deadline) {
      return sent("scrub", address, request.getForwarded(), ScrubReport.getDefaultInstance());
    }
  }

  private static NodeRequest node(String name) {
    return NodeRequest.newBuilder().setNode(name).build();
  }

  private static final RequestContext CALL =
      new RequestContext(
          Deadline.after(Duration.ofMinutes(1)), new Caller(Caller.Origin.CLIENT, "alice"));
  private static final RequestContext FORWARDED =
      new RequestContext(
          Deadline.after(Duration.ofMinutes(1)), new Caller(Caller.Origin.NODE, "alice"));

  private static ErrorCode code(org.junit.jupiter.api.function.Executable call) {
    return assertThrows(RequestException.class, call).error().getCode();
  }

  @Test
  void aFollowerForwardsToTheLeaderOnce() {
    raft.follow("b", 5);
    calls.transferLeadership(TransferRequest.newBuilder().setTarget("c").build(), CALL).join();
    calls.stepDown(StepDownRequest.getDefaultInstance(), CALL).join();
    calls.addNode(AddNodeRequest.newBuilder().setAddress("d:0").build(), CALL).join();
    calls.removeNode(node("c"), CALL).join();
    calls.promoteNode(node("c"), CALL).join();
    calls.demoteNode(node("c"), CALL).join();
    assertEquals(
        List.of(
            "transfer c to b:0",
            "stepDown to b:0",
            "add d:0 to b:0",
            "remove c to b:0",
            "promote c to b:0",
            "demote c to b:0"),
        forwarded);
  }

  @Test
  void aCallThatWasForwardedIsNotForwardedAgain() {
    raft.follow("b", 5);
    assertEquals(
        ErrorCode.NOT_LEADER,
        code(
            () ->
                calls.transferLeadership(
                    TransferRequest.newBuilder().setTarget("c").build(), FORWARDED)));
    assertEquals(ErrorCode.NOT_LEADER, code(() -> calls.removeNode(node("c"), FORWARDED)));
    assertEquals(List.of(), forwarded);
  }

  @Test
  void withoutALeaderItSaysSoInTime() {
    assertEquals(
        ErrorCode.UNAVAILABLE,
        code(
            () ->
                calls.stepDown(
                    StepDownRequest.getDefaultInstance(),
                    RequestContext.own(Duration.ofMillis(100)))));
  }

  @Test
  void aNewLeaderThatIsNotReadyIsWaitedFor() {
    raft.become(new Leadership(Role.LEADER, 5, "a", false));
    Thread ready = Thread.startVirtualThread(() -> raft.lead(5));
    assertEquals(
        "b",
        calls
            .transferLeadership(TransferRequest.newBuilder().setTarget("b").build(), CALL)
            .join()
            .getLeader());
    assertTrue(ready.getName().isEmpty());
  }

  @Test
  void aTransferToTheLeaderItselfIsDoneAlready() {
    raft.lead(5);
    LeaderChange change =
        calls.transferLeadership(TransferRequest.newBuilder().setTarget("a").build(), CALL).join();
    assertEquals("a", change.getLeader());
    assertEquals("a", change.getPrevious());
    assertEquals(List.of(), raft.transfers);
  }

  @Test
  void aLeaderThatIsToLeaveHandsOverAndLetsTheNextOneDoIt() {
    raft.lead(5);
    calls.removeNode(node("a"), CALL).join();
    assertEquals(1, raft.transfers.size());
    assertEquals("alice", intents.getFirst().getBy(), "the record of the election says who asked");
    assertEquals(List.of("remove a to " + raft.transfers.getFirst() + ":0"), forwarded);
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void aFollowerIsRemovedByTheLeaderItself() {
    raft.lead(5);
    assertEquals(List.of("a", "b"), calls.removeNode(node("c"), CALL).join().getVotersList());
    assertEquals(Set.of("a", "b"), raft.membership().voters());
    assertEquals(List.of(), forwarded);
  }

  @Test
  void drainGoesToTheNodeThatIsMeant() {
    raft.lead(5);
    calls.drainNode(node("c"), CALL).join();
    assertEquals(List.of("drain c to c:0"), forwarded);
    assertTrue(calls.drainNode(node("a"), CALL).join().getMessage().contains("does not lead"));
    assertEquals(1, raft.transfers.size());
    assertTrue(
        calls
            .drainNode(node("a").toBuilder().setUndo(true).build(), CALL)
            .join()
            .getMessage()
            .contains("may lead again"));
  }

  @Test
  void theLeaderScrubsAllOrOneBesideItself() {
    raft.follow("b", 5);
    calls.scrub(ScrubRequest.getDefaultInstance(), CALL).join();
    assertEquals(List.of("scrub to b:0"), forwarded);
    raft.lead(6);
    assertEquals("[a, b, c]", scrubbed(""));
    assertEquals("[a, b, c]", scrubbed("a"));
    assertEquals("[a, c]", scrubbed("c"));
  }

  private String scrubbed(String node) {
    return calls.scrub(ScrubRequest.newBuilder().setNode(node).build(), CALL).join().getResult();
  }

  @Test
  void unknownNodesAndRolesAreRefused() {
    raft.lead(5);
    assertEquals(ErrorCode.NOT_FOUND, code(() -> calls.removeNode(node("x"), CALL)));
    assertEquals(ErrorCode.NOT_FOUND, code(() -> calls.drainNode(node("x"), CALL)));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        code(
            () ->
                calls.addNode(
                    AddNodeRequest.newBuilder().setAddress("d:0").setAs("witness").build(), CALL)));
  }
}
