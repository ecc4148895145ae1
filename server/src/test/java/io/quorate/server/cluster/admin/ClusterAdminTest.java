package io.quorate.server.cluster.admin;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.NodeActivity;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.cluster.election.DrainState;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.cluster.election.FakeElectionSignals;
import io.quorate.server.cluster.election.LeaderFailureReport;
import io.quorate.server.cluster.election.LeaderIsolation;
import io.quorate.server.cluster.election.LeadershipTransfer;
import io.quorate.server.cluster.election.LeadershipTransferTargets;
import io.quorate.server.cluster.election.StepDownAnnouncements;
import io.quorate.server.cluster.membership.MemberRegistrar;
import io.quorate.server.cluster.membership.MembershipAdmin;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.cluster.membership.MembershipReconciler;
import io.quorate.server.cluster.membership.PeerHealth;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.peer.PeerAdminClient;
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests administration requests received by node a in the cluster {a, b, c}. */
class ClusterAdminTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").caughtUp("b", "c");
  private final List<String> forwarded = new ArrayList<>();
  private final List<LeadershipIntent> intents = new ArrayList<>();
  private Runnable beforeTransfer = () -> {};
  private final ClusterAdmin admin = createAdmin();

  private ClusterAdmin createAdmin() {
    FakeNetwork network = new FakeNetwork();
    Identity self = FakeNetwork.identity(peer("a"));
    FakeRegistry registry = new FakeRegistry(raft);
    PeerHealth health = new PeerHealth(raft, network, network, () -> self, Duration.ofSeconds(30));
    PeerStatusClient probe =
        (id, timeout) ->
            CompletableFuture.completedFuture(
                NodeStatus.newBuilder().setState("running").setLeaderReady(true).build());
    LeadershipTransfer leadershipTransfer =
        new LeadershipTransfer(
            raft,
            new LeadershipTransferTargets(raft, health, probe),
            (_, _, _) -> beforeTransfer.run(),
            intents::add);
    MembershipChanger reconfiguration = new MembershipChanger(raft);
    MemberRegistrar registration =
        new MemberRegistrar(raft, registry, registry, health, () -> self);
    MembershipReconciler reconciler =
        new MembershipReconciler(
            raft,
            reconfiguration,
            registration,
            health,
            registry,
            new LogEntryVersions(1, () -> 1));
    return new ClusterAdmin(
        raft,
        new StatusService("c", raft, NodeStatus::getDefaultInstance, probe, Map::of),
        new ActivityService(raft, new FakePeerTransport(), _ -> NodeActivity.getDefaultInstance()),
        new LoadService(
            new LoadTracker("a", Duration.ofSeconds(1), System::nanoTime),
            (_, _) -> CompletableFuture.completedFuture(MemberResponses.NONE),
            Topology::getDefaultInstance,
            Authorizer.DISABLED),
        new ElectionRecorder(
            raft,
            registry,
            registry,
            new FakeElectionSignals(),
            new StepDownAnnouncements(),
            (former, term) -> LeaderFailureReport.NONE,
            InstantSource.system(),
            Runnable::run),
        leadershipTransfer,
        new LeaderIsolation(
            raft,
            reconfiguration,
            new StepDownAnnouncements(),
            intents::add,
            probe,
            () -> {},
            Duration.ZERO,
            Runnable::run),
        new DrainState(raft, leadershipTransfer),
        new MembershipAdmin(raft, reconfiguration, registration, reconciler, health, registry),
        new Remote(),
        (request, ids) -> ScrubReport.newBuilder().setResult(new TreeSet<>(ids).toString()).build(),
        Authorizer.DISABLED);
  }

  private final class Remote implements PeerAdminClient {
    private <T> CompletableFuture<T> sent(String action, String address, boolean marked, T reply) {
      assertTrue(marked, "a forwarded call is marked");
      forwarded.add(action + " to " + address);
      return CompletableFuture.completedFuture(reply);
    }

    private CompletableFuture<MembershipReply> sent(
        String action, String address, NodeRequest request) {
      return sent(
          action + " " + request.getNode(),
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
    public CompletableFuture<IsolateLeaderReply> isolateLeader(
        String address, IsolateLeaderRequest request, Deadline deadline) {
      return sent(
          "isolate", address, request.getForwarded(), IsolateLeaderReply.getDefaultInstance());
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

    @Override
    public CompletableFuture<NodeStatus> localStatus(String address, Deadline deadline) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<RollbackReply> rollbacks(
        String address, RollbackRequest request, Deadline deadline) {
      throw new UnsupportedOperationException();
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
    admin.transferLeadership(TransferRequest.newBuilder().setTarget("c").build(), CALL).join();
    admin.stepDown(StepDownRequest.getDefaultInstance(), CALL).join();
    admin.isolateLeader(IsolateLeaderRequest.getDefaultInstance(), CALL).join();
    admin.addNode(AddNodeRequest.newBuilder().setAddress("d:0").build(), CALL).join();
    admin.removeNode(node("c"), CALL).join();
    admin.promoteNode(node("c"), CALL).join();
    admin.demoteNode(node("c"), CALL).join();
    assertEquals(
        List.of(
            "transfer c to b:0",
            "stepDown to b:0",
            "isolate to b:0",
            "add d:0 to b:0",
            "remove c to b:0",
            "promote c to b:0",
            "demote c to b:0"),
        forwarded);
  }

  @Test
  void doesNotForwardARequestTwice() {
    raft.follow("b", 5);
    assertEquals(
        ErrorCode.NOT_LEADER,
        code(
            () ->
                admin.transferLeadership(
                    TransferRequest.newBuilder().setTarget("c").build(), FORWARDED)));
    assertEquals(ErrorCode.NOT_LEADER, code(() -> admin.removeNode(node("c"), FORWARDED)));
    assertEquals(List.of(), forwarded);
  }

  @Test
  void failsWithinTheDeadlineWithoutALeader() {
    assertEquals(
        ErrorCode.UNAVAILABLE,
        code(
            () ->
                admin.stepDown(
                    StepDownRequest.getDefaultInstance(),
                    RequestContext.internal(Duration.ofMillis(100)))));
  }

  @Test
  void waitsForANewLeaderToBecomeReady() {
    raft.become(new Leadership(Role.LEADER, 5, "a", false));
    Thread ready = Thread.startVirtualThread(() -> raft.lead(5));
    assertEquals(
        "b",
        admin
            .transferLeadership(TransferRequest.newBuilder().setTarget("b").build(), CALL)
            .join()
            .getLeader());
    assertTrue(ready.getName().isEmpty());
  }

  @Test
  void transferToTheCurrentLeaderIsANoOp() {
    raft.lead(5);
    LeaderChange change =
        admin.transferLeadership(TransferRequest.newBuilder().setTarget("a").build(), CALL).join();
    assertEquals("a", change.getLeader());
    assertEquals("a", change.getPrevious());
    assertEquals(List.of(), raft.transfers);
  }

  @Test
  void leaderTransfersLeadershipAndForwardsItsOwnRemoval() {
    raft.lead(5);
    admin.removeNode(node("a"), CALL).join();
    assertEquals(1, raft.transfers.size());
    assertEquals(
        "alice", intents.getFirst().getRequestedBy(), "the announcement names the requester");
    assertEquals(List.of("remove a to " + raft.transfers.getFirst() + ":0"), forwarded);
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void leaderForwardsItsOwnRemovalAfterATransferThatTakesEffectLate() {
    raft.lead(5);
    var timeout = RequestException.timeout(Outcome.UNKNOWN, "the transfer timed out");
    for (String target : List.of("b", "c")) {
      raft.failedTransfers.put(target, new FakeReplicator.FailedTransfer("", timeout));
    }
    beforeTransfer = () -> raft.transfers.forEach(earlier -> raft.follow(earlier, 6));
    admin.removeNode(node("a"), CALL).join();
    assertEquals(List.of("remove a to " + raft.transfers.getFirst() + ":0"), forwarded);
  }

  @Test
  void leaderRemovesAFollowerDirectly() {
    raft.lead(5);
    assertEquals(List.of("a", "b"), admin.removeNode(node("c"), CALL).join().getVotersList());
    assertEquals(Set.of("a", "b"), raft.membership().voters());
    assertEquals(List.of(), forwarded);
  }

  @Test
  void forwardsADrainToTheTargetNode() {
    raft.lead(5);
    admin.drainNode(node("c"), CALL).join();
    assertEquals(List.of("drain c to c:0"), forwarded);
    assertTrue(admin.drainNode(node("a"), CALL).join().getMessage().contains("is not the leader"));
    assertEquals(1, raft.transfers.size());
    assertTrue(
        admin
            .drainNode(node("a").toBuilder().setUndo(true).build(), CALL)
            .join()
            .getMessage()
            .contains("eligible for leadership again"));
  }

  @Test
  void scrubsAllMembersOrOneMemberAndTheLeader() {
    raft.follow("b", 5);
    admin.scrub(ScrubRequest.getDefaultInstance(), CALL).join();
    assertEquals(List.of("scrub to b:0"), forwarded);
    raft.lead(6);
    assertEquals("[a, b, c]", scrubbed(""));
    assertEquals("[a, b, c]", scrubbed("a"));
    assertEquals("[a, c]", scrubbed("c"));
  }

  private String scrubbed(String node) {
    return admin.scrub(ScrubRequest.newBuilder().setNode(node).build(), CALL).join().getResult();
  }

  @Test
  void rejectsUnknownNodesAndRoles() {
    raft.lead(5);
    assertEquals(ErrorCode.NOT_FOUND, code(() -> admin.removeNode(node("x"), CALL)));
    assertEquals(ErrorCode.NOT_FOUND, code(() -> admin.drainNode(node("x"), CALL)));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        code(
            () ->
                admin.addNode(
                    AddNodeRequest.newBuilder().setAddress("d:0").setRole("leader").build(),
                    CALL)));
  }
}
