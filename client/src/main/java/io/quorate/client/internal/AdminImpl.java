package io.quorate.client.internal;

import io.grpc.MethodDescriptor;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.Election;
import io.quorate.client.LeaderChange;
import io.quorate.client.MembershipChange;
import io.quorate.client.NodeStatus;
import io.quorate.client.OkToStopResult;
import io.quorate.client.PromotionResult;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.Reign;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** {@link Admin} over the Cluster service. */
record AdminImpl(UnaryCalls unary, Duration timeout, String clientName) implements Admin {

  @Override
  public Admin withTimeout(Duration bound) {
    return new AdminImpl(unary, bound, clientName);
  }

  @Override
  public ClusterStatus status() {
    var request = StatusRequest.newBuilder().setTimeoutMs(UnaryCalls.serverMs(timeout)).build();
    return DecodeStatus.cluster(unary.ask(ClusterGrpc.getStatusMethod(), request, timeout));
  }

  @Override
  public ClusterStatus statusFromAllEndpoints() {
    return DecodeStatus.cluster(new StatusCollector(unary, timeout).run());
  }

  @Override
  public NodeStatus localStatus(String endpoint) {
    var request = StatusRequest.newBuilder().setTimeoutMs(UnaryCalls.serverMs(timeout)).build();
    return DecodeStatus.node(
        unary.askOf(endpoint, ClusterGrpc.getLocalStatusMethod(), request, timeout));
  }

  @Override
  public PromotionResult planRecovery() {
    return new PromotionCalls(unary, timeout).ask(recovery().setPlan(true));
  }

  @Override
  public PromotionResult recover(boolean acceptLoss) {
    return new PromotionCalls(unary, timeout).ask(recovery().setAcceptLoss(acceptLoss));
  }

  private static PromotionRequest.Builder recovery() {
    return PromotionRequest.newBuilder().setReign(Reign.ELECTED).setRecovery(true);
  }

  @Override
  public LeaderChange transferLeadership(String node, Duration bound) {
    var request =
        TransferRequest.newBuilder()
            .setTarget(node)
            .setTimeoutMs(UnaryCalls.serverMs(bound))
            .setBy(clientName)
            .setTrigger("transfer")
            .build();
    return change(unary.send(ClusterGrpc.getTransferLeadershipMethod(), request, bound));
  }

  @Override
  public LeaderChange stepDown() {
    var request =
        StepDownRequest.newBuilder()
            .setTimeoutMs(UnaryCalls.serverMs(timeout))
            .setBy(clientName)
            .setTrigger("step_down")
            .build();
    return change(unary.send(ClusterGrpc.getStepDownMethod(), request, timeout));
  }

  private static LeaderChange change(io.quorate.proto.v1.LeaderChange reply) {
    return new LeaderChange(
        reply.getLeader(),
        reply.getPrevious(),
        reply.getTerm(),
        Duration.ofMillis(reply.getTookMs()));
  }

  @Override
  public List<Election> elections(int limit) {
    var request = ElectionsRequest.newBuilder().setLimit(limit).build();
    return unary.ask(ClusterGrpc.getElectionsMethod(), request, timeout).getElectionsList().stream()
        .map(
            election ->
                new Election(
                    Instant.ofEpochMilli(election.getTimeMs()),
                    election.getTerm(),
                    election.getFrom(),
                    election.getTo(),
                    election.getTrigger(),
                    election.getCause(),
                    election.getDetectedMs(),
                    election.getElectedMs(),
                    election.getUnavailableMs(),
                    election.getKind(),
                    election.getVotes(),
                    election.getInheritedEntries(),
                    election.getUnknownEntries(),
                    election.getReported()))
        .toList();
  }

  @Override
  public MembershipChange addNode(String address, String as) {
    var request =
        AddNodeRequest.newBuilder()
            .setAddress(address)
            .setAs(as)
            .setTimeoutMs(UnaryCalls.serverMs(timeout))
            .build();
    return membership(unary.send(ClusterGrpc.getAddNodeMethod(), request, timeout));
  }

  @Override
  public MembershipChange removeNode(String node) {
    return removeNode(node, false);
  }

  @Override
  public MembershipChange removeNode(String node, boolean force) {
    return node(ClusterGrpc.getRemoveNodeMethod(), request(node).setForce(force));
  }

  @Override
  public MembershipChange promoteNode(String node) {
    return node(ClusterGrpc.getPromoteNodeMethod(), request(node));
  }

  @Override
  public MembershipChange demoteNode(String node) {
    return node(ClusterGrpc.getDemoteNodeMethod(), request(node));
  }

  @Override
  public MembershipChange drainNode(String node, boolean undo) {
    return node(ClusterGrpc.getDrainNodeMethod(), request(node).setUndo(undo));
  }

  @Override
  public OkToStopResult okToStop(String node) {
    var reply = unary.ask(ClusterGrpc.getOkToStopMethod(), request(node).build(), timeout);
    return new OkToStopResult(
        reply.getOk(),
        reply.getReason(),
        reply.getConsequencesList(),
        reply.getFailureToleranceAfter());
  }

  @Override
  public ResyncStatus beginResync(String node) {
    return resync(node, true);
  }

  @Override
  public ResyncStatus resync(String node) {
    return resync(node, false);
  }

  /** To begin one that is under way does nothing, so both may be asked again. */
  private ResyncStatus resync(String node, boolean begin) {
    var address =
        status().nodes().stream()
            .filter(each -> each.id().equals(node) || each.nodeId().equals(node))
            .map(NodeStatus::address)
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("no node " + node + " in this cluster"));
    var request = ResyncRequest.newBuilder().setBegin(begin).build();
    return DecodeStatus.resync(
        unary.askOf(address, ClusterGrpc.getResyncMethod(), request, timeout));
  }

  @Override
  public long planRestore(RestorePoint backup) {
    var request = new InPlaceRestore(unary, timeout, backup).request().setPlan(true).build();
    return unary.ask(ClusterGrpc.getPromoteReplicaMethod(), request, timeout).getKeptIndex();
  }

  @Override
  public PromotionResult restore(
      RestorePoint backup, Consumer<Map<String, ResyncStatus>> progress) {
    planRestore(backup); // before anybody copies anything
    var nodes =
        status().nodes().stream()
            .filter(node -> node.reachable() && !node.role().equals("witness"))
            .toList();
    return new InPlaceRestore(unary, timeout, backup).run(nodes, progress);
  }

  @Override
  public ScrubReport beginScrub(String node) {
    return scrub(ScrubRequest.newBuilder().setBegin(true).setNode(node));
  }

  @Override
  public ScrubReport scrub() {
    return scrub(ScrubRequest.newBuilder());
  }

  /** To begin one that is under way does nothing, so both may be asked again. */
  private ScrubReport scrub(ScrubRequest.Builder request) {
    return DecodeStatus.scrub(
        unary.ask(
            ClusterGrpc.getScrubMethod(),
            request.setTimeoutMs(UnaryCalls.serverMs(timeout)).build(),
            timeout));
  }

  private MembershipChange node(
      MethodDescriptor<NodeRequest, MembershipReply> method, NodeRequest.Builder request) {
    return membership(unary.send(method, request.build(), timeout));
  }

  private NodeRequest.Builder request(String node) {
    return NodeRequest.newBuilder().setNode(node).setTimeoutMs(UnaryCalls.serverMs(timeout));
  }

  private static MembershipChange membership(MembershipReply reply) {
    return new MembershipChange(
        reply.getNode(),
        reply.getVotersList(),
        reply.getLearnersList(),
        Duration.ofMillis(reply.getTookMs()),
        reply.getMessage());
  }
}
