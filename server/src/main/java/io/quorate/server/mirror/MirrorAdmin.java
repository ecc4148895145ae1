package io.quorate.server.mirror;

import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.StateMachineClusterRegistry;
import io.quorate.server.cluster.admin.ActivityService;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.cluster.admin.MemberResponses;
import io.quorate.server.cluster.election.ElectionRecorder;
import io.quorate.server.metrics.ActivityHistory;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.storage.disk.DirectoryMeter;
import io.quorate.server.storage.state.StateCompactor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Provides a mirror's components to the administrative calls. A mirror refuses the calls that need
 * a member, because its certificate may not change the cluster.
 */
final class MirrorAdmin implements AdminServices {
  private final MirrorContext mirror;
  private final MirrorStatusReporter reporter;
  private final MirrorSource source;
  private final MirrorReads reads;
  private final MirrorPromoter promoter;
  private final ActivityHistory activity;
  private final DirectoryMeter disk;
  private final LoadService load;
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
  public CompletableFuture<ClusterStatus> status(Deadline deadline) {
    return source
        .clusterStatus(deadline)
        .thenApply(ClusterStatus::toBuilder)
        .exceptionally(failure ->
            reporter.ownView(
                ExceptionCauses.of(failure) instanceof RequestException e
                    ? e.error().getMessage()
                    : String.valueOf(failure)))
        .thenApply(reporter::withOwnMirrors);
  }

  @Override
  public NodeStatus localStatus() {
    return reporter.status();
  }

  @Override
  public ElectionList elections(int limit) {
    return ElectionRecorder.list(
        new StateMachineClusterRegistry(mirror.state().local()::view), limit);
  }

  @Override
  public LoadService load() {
    return load;
  }

  @Override
  public CompletableFuture<ClusterActivity> activity(Duration window, Deadline deadline) {
    List<String> members =
        source.topology().getNodesList().stream().map(TopologyNode::getName).toList();
    return CompletableFuture.completedFuture(
        ActivityService.merge(List.of(activity.recent(window)), members, window));
  }

  @Override
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    return reads.authPolicy(call);
  }

  @Override
  public RollbackStore rollbacks() {
    return mirror.rollbacks();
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

  @Override
  public AdminServices.Member asMember() {
    String leader = source.topology().getLeader();
    throw RequestException.refused(
        "%s is a mirror, not a member of the cluster; send this request to a member%s"
            .formatted(mirror.config().nodeName(), leader.isEmpty() ? "" : ", such as " + leader));
  }

  @Override
  public Authorizer authorizer() {
    return authorizer;
  }

  @Override
  public DirectoryMeter disk() {
    return disk;
  }

  @Override
  public void compact() {
    StateCompactor.compact(mirror.state().local(), mirror.disk()::usage);
  }
}
