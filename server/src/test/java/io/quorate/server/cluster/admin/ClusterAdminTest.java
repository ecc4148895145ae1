package io.quorate.server.cluster.admin;

import static io.quorate.server.admin.AdminCallTable.ADD_NODE;
import static io.quorate.server.admin.AdminCallTable.DEMOTE_NODE;
import static io.quorate.server.admin.AdminCallTable.DRAIN_NODE;
import static io.quorate.server.admin.AdminCallTable.ISOLATE_LEADER;
import static io.quorate.server.admin.AdminCallTable.PROMOTE_NODE;
import static io.quorate.server.admin.AdminCallTable.REMOVE_NODE;
import static io.quorate.server.admin.AdminCallTable.START_SCRUB;
import static io.quorate.server.admin.AdminCallTable.STEP_DOWN;
import static io.quorate.server.admin.AdminCallTable.TRANSFER_LEADERSHIP;
import static io.quorate.server.admin.AdminCallTable.UNDRAIN_NODE;
import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminForwarder;
import io.quorate.server.admin.FakeMember;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.cluster.election.DrainState;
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
import io.quorate.server.peer.PeerStatusClient;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests administration requests received by node a in the cluster {a, b, c}. */
class ClusterAdminTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").caughtUp("b", "c");
  private final List<String> forwarded = new ArrayList<>();
  private final List<LeadershipIntent> intents = new ArrayList<>();
  private Runnable beforeTransfer = () -> {};
  private final ClusterAdmin admin = createAdmin();
  private final FakeMember member =
      new FakeMember() {
        @Override
        public ClusterAdmin cluster() {
          return admin;
        }

        @Override
        public AdminForwarder forwarder() {
          return new AdminForwarder(raft, Remote::new);
        }
      };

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
    MembershipChanger reconfiguration = new MembershipChanger(raft, () -> {});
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
        ids -> ScrubReport.newBuilder().setResult(new TreeSet<>(ids).toString()).build(),
        ScrubReport::getDefaultInstance);
  }

  /** A member that records the requests it receives, and sends empty replies. */
  private final class Remote extends Channel {
    private final String address;

    Remote(String address) {
      this.address = address;
    }

    @Override
    public String authority() {
      return address;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      return new ClientCall<>() {
        @Override
        public void start(ClientCall.Listener<A> listener, Metadata headers) {
          assertTrue(headers.keys().contains("quorate-caller-bin"), "a forwarded call is marked");
          listener.onMessage(method.parseResponse(InputStream.nullInputStream()));
          listener.onClose(Status.OK, new Metadata());
        }

        @Override
        public void sendMessage(Q request) {
          String fields = ((Message) request).getAllFields().values().toString();
          forwarded.add(method.getBareMethodName() + fields + " to " + address);
        }

        @Override
        public void request(int count) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}
      };
    }
  }

  @CanIgnoreReturnValue
  private <Q extends Message, A extends Message> A run(
      AdminCall<Q, A> call, String request, RequestContext context) {
    var marshaller =
        (MethodDescriptor.ReflectableMarshaller<Q>) call.method().getRequestMarshaller();
    return call.run(
        member,
        assertDoesNotThrow(() -> TextFormat.parse(request, marshaller.getMessageClass())),
        context);
  }

  private static final RequestContext CALL =
      new RequestContext(
          Deadline.after(Duration.ofMinutes(1)),
          new Caller(Caller.Origin.CLIENT, "10.0.0.1:5000").withUserAgent("alice"));
  private static final RequestContext FORWARDED =
      new RequestContext(
          Deadline.after(Duration.ofMinutes(1)), new Caller(Caller.Origin.NODE, "alice"));

  private static ErrorCode code(org.junit.jupiter.api.function.Executable call) {
    return assertThrows(RequestException.class, call).error().getCode();
  }

  @Test
  void aFollowerForwardsToTheLeaderOnce() {
    raft.follow("b", 5);
    run(TRANSFER_LEADERSHIP, "node: 'c'", CALL);
    run(STEP_DOWN, "", CALL);
    run(ISOLATE_LEADER, "", CALL);
    run(ADD_NODE, "address: 'd:0'", CALL);
    run(REMOVE_NODE, "node: 'c'", CALL);
    run(PROMOTE_NODE, "node: 'c'", CALL);
    run(DEMOTE_NODE, "node: 'c'", CALL);
    assertEquals(
        List.of(
            "TransferLeadership[c] to b:0",
            "StepDown[] to b:0",
            "IsolateLeader[] to b:0",
            "AddNode[d:0] to b:0",
            "RemoveNode[c] to b:0",
            "PromoteNode[c] to b:0",
            "DemoteNode[c] to b:0"),
        forwarded);
  }

  @Test
  void doesNotForwardARequestTwice() {
    raft.follow("b", 5);
    assertEquals(
        ErrorCode.NOT_LEADER, code(() -> run(TRANSFER_LEADERSHIP, "node: 'c'", FORWARDED)));
    assertEquals(ErrorCode.NOT_LEADER, code(() -> run(REMOVE_NODE, "node: 'c'", FORWARDED)));
    assertEquals(List.of(), forwarded);
  }

  @Test
  void failsWithinTheDeadlineWithoutALeader() {
    assertEquals(
        ErrorCode.UNAVAILABLE,
        code(() -> run(STEP_DOWN, "", RequestContext.internal(Duration.ofMillis(100)))));
  }

  @Test
  void waitsForANewLeaderToBecomeReady() {
    raft.become(new Leadership(Role.LEADER, 5, "a", false));
    Thread ready = Thread.startVirtualThread(() -> raft.lead(5));
    assertEquals("b", run(TRANSFER_LEADERSHIP, "node: 'b'", CALL).getLeader());
    assertTrue(ready.getName().isEmpty());
  }

  @Test
  void transferToTheCurrentLeaderIsANoOp() {
    raft.lead(5);
    LeaderChange change = run(TRANSFER_LEADERSHIP, "node: 'a'", CALL);
    assertEquals("a", change.getLeader());
    assertEquals("a", change.getPrevious());
    assertEquals(List.of(), raft.transfers);
  }

  @Test
  void leaderTransfersLeadershipAndForwardsItsOwnRemoval() {
    raft.lead(5);
    run(REMOVE_NODE, "node: 'a'", CALL);
    assertEquals(1, raft.transfers.size());
    assertEquals(
        "alice at 10.0.0.1",
        intents.getFirst().getRequestedBy(),
        "the announcement names the requester");
    assertEquals(List.of("RemoveNode[a] to " + raft.transfers.getFirst() + ":0"), forwarded);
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
    run(REMOVE_NODE, "node: 'a'", CALL);
    assertEquals(List.of("RemoveNode[a] to " + raft.transfers.getFirst() + ":0"), forwarded);
  }

  @Test
  void leaderRemovesAFollowerDirectly() {
    raft.lead(5);
    assertEquals(List.of("a", "b"), run(REMOVE_NODE, "node: 'c'", CALL).getVotersList());
    assertEquals(Set.of("a", "b"), raft.membership().voters());
    assertEquals(List.of(), forwarded);
  }

  @Test
  void forwardsADrainToTheTargetNode() {
    raft.lead(5);
    run(DRAIN_NODE, "node: 'c'", CALL);
    assertEquals(List.of("DrainNode[c] to c:0"), forwarded);
    assertTrue(run(DRAIN_NODE, "node: 'a'", CALL).getMessage().contains("is not the leader"));
    assertEquals(1, raft.transfers.size());
    assertTrue(
        run(UNDRAIN_NODE, "node: 'a'", CALL)
            .getMessage()
            .contains("eligible for leadership again"));
  }

  @Test
  void scrubsAllMembersOrOneMemberAndTheLeader() {
    raft.follow("b", 5);
    run(START_SCRUB, "", CALL);
    assertEquals(List.of("StartScrub[] to b:0"), forwarded);
    raft.lead(6);
    assertEquals("[a, b, c]", scrubbed(""));
    assertEquals("[a, b, c]", scrubbed("a"));
    assertEquals("[a, c]", scrubbed("c"));
  }

  private String scrubbed(String node) {
    return run(START_SCRUB, "node: '" + node + "'", CALL).getResult();
  }

  @Test
  void rejectsUnknownNodesAndRoles() {
    raft.lead(5);
    assertEquals(ErrorCode.NOT_FOUND, code(() -> run(REMOVE_NODE, "node: 'x'", CALL)));
    assertEquals(ErrorCode.NOT_FOUND, code(() -> run(DRAIN_NODE, "node: 'x'", CALL)));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        code(() -> run(ADD_NODE, "address: 'd:0' role: 'leader'", CALL)));
  }
}
