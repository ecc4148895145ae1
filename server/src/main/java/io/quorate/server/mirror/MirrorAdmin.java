package io.quorate.server.mirror;

import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.AuthApi;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LoadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.StateMachineClusterRegistry;
import io.quorate.server.cluster.admin.ActivityService;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.cluster.admin.MemberResponses;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.metrics.ActivityHistory;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.rpc.NodeHandlers;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.storage.disk.DirectoryMeter;
import io.quorate.server.storage.state.StateCompactor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the administrative calls on a mirror. A mirror reports status, elections, its own activity
 * and rollbacks, and the access control policy, and it can be promoted. It refuses everything else,
 * because its certificate may not change the cluster.
 */
final class MirrorAdmin implements ClusterApi, AuthApi, NodeHandlers {
  private final MirrorContext mirror;
  private final MirrorStatusReporter reporter;
  private final MirrorSource source;
  private final MirrorReads reads;
  private final MirrorPromoter promoter;
  private final ActivityHistory activity;
  private final DirectoryMeter disk;
  private final LoadApi load;
  private final Authorizer authorizer;

  MirrorAdmin(
      MirrorContext mirror,
      MirrorSource source,
      MirrorReads reads,
      MirrorPromoter promoter,
      ActivityHistory activity,
      LoadTracker tracker,
      Authorizer authorizer) {
    this.mirror = mirror;
    this.reporter = mirror.reporter();
    this.source = source;
    this.reads = reads;
    this.promoter = promoter;
    this.activity = activity;
    this.disk =
        new DirectoryMeter(
            mirror.config().nodeName(),
            mirror.config().dataDir(),
            mirror.directory().nativeLibrary());
    this.load =
        new LoadService(
            tracker,
            (_, _) -> CompletableFuture.completedFuture(MemberResponses.NONE),
            reporter::current,
            authorizer);
    this.authorizer = authorizer;
  }

  @Override
  public CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext context) {
    return source
        .clusterStatus(context.deadline())
        .thenApply(ClusterStatus::toBuilder)
        .exceptionally(
            failure ->
                reporter.ownView(
                    ExceptionCauses.of(failure) instanceof RequestException e
                        ? e.error().getMessage()
                        : String.valueOf(failure)))
        .thenApply(reporter::withOwnMirrors);
  }

  @Override
  public CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext context) {
    return CompletableFuture.completedFuture(reporter.status());
  }

  @Override
  public CompletableFuture<ElectionList> elections(
      ElectionsRequest request, RequestContext context) {
    var registry = new StateMachineClusterRegistry(mirror.state().local()::view);
    return CompletableFuture.completedFuture(ElectionRecorder.list(registry, request.getLimit()));
  }

  @Override
  public LoadApi load() {
    return load;
  }

  @Override
  public CompletableFuture<ClusterActivity> activity(Duration window, RequestContext context) {
    List<String> members =
        source.topology().getNodesList().stream().map(TopologyNode::getName).toList();
    return CompletableFuture.completedFuture(
        ActivityService.merge(List.of(activity.recent(window)), members, window));
  }

  @Override
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    return reads.authPolicy(call).thenApply(AuthAdmin::withoutHashes);
  }

  @Override
  public RollbackReply rollbacks(RollbackRequest request, Caller caller) {
    return mirror.rollbacks().handle(request, caller, authorizer);
  }

  @Override
  public PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller) {
    if (!request.getDryRun()) {
      authorizer.confirm(
          caller,
          CommandText.of(
              "recover",
              "from-mirror",
              mirror.config().grpcAddress(),
              request.getAcceptLoss() ? "--accept-loss" : "",
              request.getForce() ? "--force" : ""));
    }
    return promoter.promote(request);
  }

  private RequestException refusal() {
    String leader = source.topology().getLeader();
    return RequestException.refused(
        "%s is a mirror, not a member of the cluster; send this request to a member%s"
            .formatted(mirror.config().nodeName(), leader.isEmpty() ? "" : ", such as " + leader));
  }

  @Override
  public CompletableFuture<ChangePolicyReply> change(AuthChange change, RequestContext call) {
    throw refusal();
  }

  @Override
  public CompletableFuture<LeaderChange> transferLeadership(
      TransferRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<IsolateLeaderReply> isolateLeader(
      IsolateLeaderRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<LeaderChange> stepDown(StepDownRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<NodeStatus> memberStatus(String member, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<RollbackReply> memberRollbacks(
      String member, RollbackRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<MembershipReply> addNode(
      AddNodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<MembershipReply> removeNode(
      NodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<MembershipReply> promoteNode(
      NodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<MembershipReply> demoteNode(
      NodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext context) {
    throw refusal();
  }

  @Override
  public ReplicationSettingsStore.Reply configure(String json) {
    throw refusal();
  }

  @Override
  public PromotionReply promote(PromotionRequest request, Caller caller) {
    throw refusal();
  }

  @Override
  public DirectoryUsage measureDisk() {
    return disk.measure();
  }

  @Override
  public DirectoryUsage compactDisk() {
    StateCompactor.compact(mirror.state().local(), mirror.disk()::usage);
    return disk.measure();
  }

  @Override
  public ResyncReply resync(ResyncRequest request, Caller caller) {
    throw refusal();
  }
}
