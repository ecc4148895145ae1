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
import io.quorate.proto.v1.DemoteNodeRequest;
import io.quorate.proto.v1.DrainNodeRequest;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.GetResyncRequest;
import io.quorate.proto.v1.GetScrubRequest;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.OkToStopRequest;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromoteNodeRequest;
import io.quorate.proto.v1.RecoverClusterRequest;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.StartResyncRequest;
import io.quorate.proto.v1.StartScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.proto.v1.UndrainNodeRequest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Implements {@link Admin} with blocking calls to the gRPC Cluster service. Thread-safe. */
record AdminImpl(UnaryRpcClient unary, Duration timeout) implements Admin {

  @Override
  public Admin withTimeout(Duration newTimeout) {
    return new AdminImpl(unary, Ranges.timeout("timeout", newTimeout));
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
    var request = LocalStatusRequest.getDefaultInstance();
    return StatusDecoder.node(
        unary.queryNode(endpoint, ClusterGrpc.getLocalStatusMethod(), request, timeout));
  }

  @Override
  public PromotionResult planRecovery() {
    var request = RecoverClusterRequest.newBuilder().setDryRun(true);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getRecoverClusterMethod(), request.build(), /* dryRun= */ true);
  }

  @Override
  public PromotionResult recover(DataLoss dataLoss) {
    var request = RecoverClusterRequest.newBuilder().setAcceptLoss(dataLoss == DataLoss.ACCEPT);
    return new PromotionRequestSender(unary, timeout)
        .send(ClusterGrpc.getRecoverClusterMethod(), request.build(), /* dryRun= */ false);
  }

  @Override
  public LeaderChange transferLeadership(String node, Duration transferTimeout) {
    Ranges.timeout("timeout", transferTimeout);
    var request = TransferRequest.newBuilder().setNode(node).build();
    return toLeaderChange(
        unary.send(ClusterGrpc.getTransferLeadershipMethod(), request, transferTimeout));
  }

  @Override
  public LeaderChange stepDown() {
    var request = StepDownRequest.getDefaultInstance();
    return toLeaderChange(unary.send(ClusterGrpc.getStepDownMethod(), request, timeout));
  }

  @Override
  public LeaderIsolation isolateLeader() {
    return isolate(IsolateLeaderRequest.newBuilder());
  }

  @Override
  public LeaderIsolation isolateLeader(Duration duration) {
    Ranges.between("duration", duration, Ranges.MILLISECOND, Duration.ofMinutes(1));
    return isolate(IsolateLeaderRequest.newBuilder().setDurationMs(Ranges.roundUp(duration)));
  }

  private LeaderIsolation isolate(IsolateLeaderRequest.Builder request) {
    // With the term, a request that is delayed or repeated cannot isolate the next leader.
    request.setTerm(unary.status(timeout).getTerm());
    var reply = unary.send(ClusterGrpc.getIsolateLeaderMethod(), request.build(), timeout);
    return new AdminResults.LeaderIsolation(
        reply.getNode(),
        reply.getTerm(),
        Duration.ofMillis(reply.getDurationMs()),
        Duration.ofMillis(reply.getMaxDetectionMs()));
  }

  private static LeaderChange toLeaderChange(io.quorate.proto.v1.LeaderChange reply) {
    return new AdminResults.LeaderChange(
        reply.getLeader(),
        reply.getPrevious(),
        reply.getTerm(),
        Duration.ofMillis(reply.getDurationMs()));
  }

  @Override
  public List<Election> elections(int limit) {
    var request = ElectionsRequest.newBuilder().setLimit(Ranges.atLeast("limit", limit, 0)).build();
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
            .build();
    return changeMembership(ClusterGrpc.getAddNodeMethod(), request);
  }

  @Override
  public MembershipChange removeNode(String node) {
    var request = RemoveNodeRequest.newBuilder().setNode(node).build();
    return changeMembership(ClusterGrpc.getRemoveNodeMethod(), request);
  }

  @Override
  public MembershipChange forceRemoveNode(String node) {
    var request = RemoveNodeRequest.newBuilder().setNode(node).setForce(true).build();
    return changeMembership(ClusterGrpc.getRemoveNodeMethod(), request);
  }

  @Override
  public MembershipChange promoteNode(String node) {
    var request = PromoteNodeRequest.newBuilder().setNode(node).build();
    return changeMembership(ClusterGrpc.getPromoteNodeMethod(), request);
  }

  @Override
  public MembershipChange demoteNode(String node) {
    var request = DemoteNodeRequest.newBuilder().setNode(node).build();
    return changeMembership(ClusterGrpc.getDemoteNodeMethod(), request);
  }

  @Override
  public MembershipChange drainNode(String node) {
    var request = DrainNodeRequest.newBuilder().setNode(node).build();
    return changeMembership(ClusterGrpc.getDrainNodeMethod(), request);
  }

  @Override
  public MembershipChange undrainNode(String node) {
    var request = UndrainNodeRequest.newBuilder().setNode(node).build();
    return changeMembership(ClusterGrpc.getUndrainNodeMethod(), request);
  }

  @Override
  public OkToStopResult okToStop(String node) {
    var request = OkToStopRequest.newBuilder().setNode(node).build();
    var reply = unary.query(ClusterGrpc.getOkToStopMethod(), request, timeout);
    return new AdminResults.OkToStopResult(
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
    return new AdminResults.MirrorPromotion(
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
    return resync(
        node, ClusterGrpc.getStartResyncMethod(), StartResyncRequest.getDefaultInstance());
  }

  @Override
  public ResyncStatus resyncStatus(String node) {
    return resync(node, ClusterGrpc.getGetResyncMethod(), GetResyncRequest.getDefaultInstance());
  }

  /**
   * Starts a resync or polls its progress. The request is safe to retry, because starting a resync
   * that is already running has no effect.
   */
  private <Q> ResyncStatus resync(String node, MethodDescriptor<Q, ResyncReply> method, Q request) {
    var address =
        status().nodes().stream()
            .filter(member -> member.name().equals(node) || member.id().equals(node))
            .map(NodeStatus::address)
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("no node " + node + " in this cluster"));
    return StatusDecoder.resync(unary.queryNode(address, method, request, timeout));
  }

  @Override
  public long planRestore(RestorePoint backup) {
    var request = new InPlaceRestore(unary, timeout, backup).request().setDryRun(true).build();
    return unary.query(ClusterGrpc.getRestoreClusterMethod(), request, timeout).getKeptIndex();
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
    // The request is safe to retry, because starting a scrub that is running has no effect.
    var request = StartScrubRequest.newBuilder().setNode(node).build();
    return StatusDecoder.scrub(unary.query(ClusterGrpc.getStartScrubMethod(), request, timeout));
  }

  @Override
  public ScrubReport scrubReport() {
    var request = GetScrubRequest.getDefaultInstance();
    return StatusDecoder.scrub(unary.query(ClusterGrpc.getGetScrubMethod(), request, timeout));
  }

  private <Q> MembershipChange changeMembership(
      MethodDescriptor<Q, MembershipReply> method, Q request) {
    var reply = unary.send(method, request, timeout);
    return new AdminResults.MembershipChange(
        reply.getNode(),
        reply.getVotersList(),
        reply.getLearnersList(),
        Duration.ofMillis(reply.getDurationMs()),
        reply.getMessage());
  }
}
