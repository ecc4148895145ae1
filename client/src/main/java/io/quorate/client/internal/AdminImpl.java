package io.quorate.client.internal;

import io.grpc.MethodDescriptor;
import io.quorate.client.Admin;
import io.quorate.client.Auth;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.Election;
import io.quorate.client.LeaderChange;
import io.quorate.client.LeaderIsolation;
import io.quorate.client.MemberRole;
import io.quorate.client.MembershipChange;
import io.quorate.client.MirrorPromotion;
import io.quorate.client.NodeStatus;
import io.quorate.client.OkToStopResult;
import io.quorate.client.PromotionResult;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderSelection;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Implements {@link Admin} with blocking calls to the gRPC Cluster service. Thread-safe. */
record AdminImpl(UnaryRpcClient unary, Duration timeout, String clientName) implements Admin {

  @Override
  public Admin withTimeout(Duration newTimeout) {
    return new AdminImpl(unary, CallOptions.requirePositive(newTimeout), clientName);
  }

  @Override
  public Auth auth() {
    return new AuthImpl(unary, timeout);
  }

  @Override
  public ClusterStatus status() {
    return StatusDecoder.cluster(unary.status(timeout));
  }

  @Override
  public ClusterStatus statusFromAllEndpoints() {
    return StatusDecoder.cluster(unary.report(new StatusCollector(unary, timeout).run()));
  }

  @Override
  public NodeStatus localStatus(String endpoint) {
    var request = UnaryRpcClient.statusRequest(timeout);
    return StatusDecoder.node(
        unary.queryNode(endpoint, ClusterGrpc.getLocalStatusMethod(), request, timeout));
  }

  @Override
  public PromotionResult planRecovery() {
    return new PromotionRequestSender(unary, timeout).send(recoveryRequest().setDryRun(true));
  }

  @Override
  public PromotionResult recover(DataLoss dataLoss) {
    return new PromotionRequestSender(unary, timeout)
        .send(recoveryRequest().setAcceptLoss(dataLoss == DataLoss.ACCEPT));
  }

  private static PromotionRequest.Builder recoveryRequest() {
    return PromotionRequest.newBuilder()
        .setLeaderSelection(LeaderSelection.ELECTED)
        .setRecovery(true);
  }

  @Override
  public LeaderChange transferLeadership(String node, Duration transferTimeout) {
    var request =
        TransferRequest.newBuilder()
            .setTarget(node)
            .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(transferTimeout))
            .setRequestedBy(clientName)
            .setTrigger("transfer")
            .build();
    return toLeaderChange(
        unary.send(ClusterGrpc.getTransferLeadershipMethod(), request, transferTimeout));
  }

  @Override
  public LeaderChange stepDown() {
    var request =
        StepDownRequest.newBuilder()
            .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(timeout))
            .setRequestedBy(clientName)
            .setTrigger("step_down")
            .build();
    return toLeaderChange(unary.send(ClusterGrpc.getStepDownMethod(), request, timeout));
  }

  @Override
  public LeaderIsolation isolateLeader() {
    return isolate(IsolateLeaderRequest.newBuilder());
  }

  @Override
  public LeaderIsolation isolateLeader(Duration duration) {
    return isolate(IsolateLeaderRequest.newBuilder().setDurationMs(duration.toMillis()));
  }

  private LeaderIsolation isolate(IsolateLeaderRequest.Builder request) {
    // With the term, a request that is delayed or repeated cannot isolate the next leader.
    request
        .setTerm(unary.status(timeout).getTerm())
        .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(timeout))
        .setRequestedBy(clientName);
    var reply = unary.send(ClusterGrpc.getIsolateLeaderMethod(), request.build(), timeout);
    return new LeaderIsolation(
        reply.getNode(),
        reply.getTerm(),
        Duration.ofMillis(reply.getDurationMs()),
        Duration.ofMillis(reply.getMaxDetectionMs()));
  }

  private static LeaderChange toLeaderChange(io.quorate.proto.v1.LeaderChange reply) {
    return new LeaderChange(
        reply.getLeader(),
        reply.getPrevious(),
        reply.getTerm(),
        Duration.ofMillis(reply.getDurationMs()));
  }

  @Override
  public List<Election> elections(int limit) {
    var request = ElectionsRequest.newBuilder().setLimit(limit).build();
    return unary
        .query(ClusterGrpc.getElectionsMethod(), request, timeout)
        .getElectionsList()
        .stream()
        .map(StatusDecoder::election)
        .toList();
  }

  @Override
  public MembershipChange addNode(String address, MemberRole role) {
    var request =
        AddNodeRequest.newBuilder()
            .setAddress(address)
            .setRole(role.name().toLowerCase(Locale.ROOT))
            .setRequestedBy(clientName)
            .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(timeout))
            .build();
    return toMembershipChange(unary.send(ClusterGrpc.getAddNodeMethod(), request, timeout));
  }

  @Override
  public MembershipChange removeNode(String node) {
    return sendNodeRequest(ClusterGrpc.getRemoveNodeMethod(), request(node));
  }

  @Override
  public MembershipChange forceRemoveNode(String node) {
    return sendNodeRequest(ClusterGrpc.getRemoveNodeMethod(), request(node).setForce(true));
  }

  @Override
  public MembershipChange promoteNode(String node) {
    return sendNodeRequest(ClusterGrpc.getPromoteNodeMethod(), request(node));
  }

  @Override
  public MembershipChange demoteNode(String node) {
    return sendNodeRequest(ClusterGrpc.getDemoteNodeMethod(), request(node));
  }

  @Override
  public MembershipChange drainNode(String node) {
    return sendNodeRequest(ClusterGrpc.getDrainNodeMethod(), request(node));
  }

  @Override
  public MembershipChange undrainNode(String node) {
    return sendNodeRequest(ClusterGrpc.getDrainNodeMethod(), request(node).setUndo(true));
  }

  @Override
  public OkToStopResult okToStop(String node) {
    var reply = unary.query(ClusterGrpc.getOkToStopMethod(), request(node).build(), timeout);
    return new OkToStopResult(
        reply.getOk(),
        reply.getReason(),
        reply.getConsequencesList(),
        reply.getFailureToleranceAfter());
  }

  @Override
  public MirrorPromotion planMirrorPromotion(String address) {
    var request = PromoteMirrorRequest.newBuilder().setDryRun(true).build();
    return toMirrorPromotion(
        unary.queryNode(address, ClusterGrpc.getPromoteMirrorMethod(), request, timeout));
  }

  @Override
  public MirrorPromotion promoteMirror(String address, DataLoss dataLoss) {
    return sendMirrorPromotion(
        address, PromoteMirrorRequest.newBuilder().setAcceptLoss(dataLoss == DataLoss.ACCEPT));
  }

  @Override
  public MirrorPromotion forcePromoteMirror(String address) {
    return sendMirrorPromotion(
        address, PromoteMirrorRequest.newBuilder().setAcceptLoss(true).setForce(true));
  }

  private MirrorPromotion sendMirrorPromotion(
      String address, PromoteMirrorRequest.Builder request) {
    return toMirrorPromotion(
        unary.sendToNode(address, ClusterGrpc.getPromoteMirrorMethod(), request.build(), timeout));
  }

  private static MirrorPromotion toMirrorPromotion(PromoteMirrorReply reply) {
    var mirror = reply.getMirror();
    return new MirrorPromotion(
        mirror.getName(),
        mirror.getAppliedIndex(),
        ProtoDecoder.instant(mirror.getLastEntryMs()),
        ProtoDecoder.instant(reply.getCompleteUntilMs()),
        ProtoDecoder.nonEmpty(reply.getGroupId()),
        reply.getSourceAvailable(),
        reply.getWarningsList());
  }

  @Override
  public ResyncStatus startResync(String node) {
    return resync(node, true);
  }

  @Override
  public ResyncStatus resyncStatus(String node) {
    return resync(node, false);
  }

  /**
   * Starts a resync (a full copy of the leader's data to the node) if {@code begin} is true, and
   * otherwise polls its progress. The request is safe to retry, because starting a resync that is
   * already running has no effect.
   */
  private ResyncStatus resync(String node, boolean begin) {
    var address =
        status().nodes().stream()
            .filter(member -> member.name().equals(node) || member.id().equals(node))
            .map(NodeStatus::address)
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("no node " + node + " in this cluster"));
    var request = ResyncRequest.newBuilder().setStart(begin).build();
    return StatusDecoder.resync(
        unary.queryNode(address, ClusterGrpc.getResyncMethod(), request, timeout));
  }

  @Override
  public long planRestore(RestorePoint backup) {
    var request = new InPlaceRestore(unary, timeout, backup).request().setDryRun(true).build();
    return unary.query(ClusterGrpc.getPromoteReplicaMethod(), request, timeout).getKeptIndex();
  }

  @Override
  public PromotionResult restore(
      RestorePoint backup, Consumer<Map<String, ResyncStatus>> progress) {
    // Validate the backup first, so that an unusable one fails before any node copies data.
    planRestore(backup);
    var nodes =
        status().nodes().stream()
            .filter(node -> node.reachable() && node.role() != NodeStatus.Role.WITNESS)
            .toList();
    return new InPlaceRestore(unary, timeout, backup).run(nodes, progress);
  }

  @Override
  public ScrubReport startScrub(String node) {
    return scrub(ScrubRequest.newBuilder().setStart(true).setNode(node));
  }

  @Override
  public ScrubReport scrubReport() {
    return scrub(ScrubRequest.newBuilder());
  }

  /**
   * Starts a scrub (a comparison of the data on all nodes) or polls its progress. The request is
   * safe to retry, because starting a scrub that is already running has no effect.
   */
  private ScrubReport scrub(ScrubRequest.Builder request) {
    return StatusDecoder.scrub(
        unary.query(
            ClusterGrpc.getScrubMethod(),
            request.setTimeoutMs(UnaryRpcClient.serverTimeoutMs(timeout)).build(),
            timeout));
  }

  private MembershipChange sendNodeRequest(
      MethodDescriptor<NodeRequest, MembershipReply> method, NodeRequest.Builder request) {
    return toMembershipChange(unary.send(method, request.build(), timeout));
  }

  private NodeRequest.Builder request(String node) {
    return NodeRequest.newBuilder()
        .setNode(node)
        .setRequestedBy(clientName)
        .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(timeout));
  }

  private static MembershipChange toMembershipChange(MembershipReply reply) {
    return new MembershipChange(
        reply.getNode(),
        reply.getVotersList(),
        reply.getLearnersList(),
        Duration.ofMillis(reply.getDurationMs()),
        reply.getMessage());
  }
}
