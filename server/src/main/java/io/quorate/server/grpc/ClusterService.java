package io.quorate.server.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.CompactDiskRequest;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MeasureDiskRequest;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.proto.v1.WatchList;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.NodeHandlers;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Implements the gRPC {@code Cluster} service of cluster.proto: status, leadership, membership and
 * replication administration. Its methods run on the gRPC server's blocking thread pool.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final Supplier<ClusterApi> clusterApi;
  private final NodeHandlers node;
  private final UnaryReplies replies;

  /**
   * Creates the service.
   *
   * @param clusterApi supplies the cluster administration API; throws RequestException while this
   *     node's Raft group is not running
   */
  public ClusterService(
      Supplier<ClusterApi> clusterApi, NodeHandlers node, GrpcErrorMapper errors) {
    this.clusterApi = clusterApi;
    this.node = node;
    this.replies = new UnaryReplies(errors);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
    replies.send(
        reply, () -> clusterApi.get().status(request, requestContext(request.getTimeoutMs())));
  }

  @Override
  public void localStatus(StatusRequest request, StreamObserver<NodeStatus> reply) {
    replies.send(
        reply, () -> clusterApi.get().localStatus(request, requestContext(request.getTimeoutMs())));
  }

  @Override
  public void transferLeadership(TransferRequest request, StreamObserver<LeaderChange> reply) {
    RequestContext context =
        requestContext(request.getTimeoutMs(), request.getForwarded(), request.getRequestedBy());
    replies.send(reply, () -> clusterApi.get().transferLeadership(request, context));
  }

  @Override
  public void stepDown(StepDownRequest request, StreamObserver<LeaderChange> reply) {
    RequestContext context =
        requestContext(request.getTimeoutMs(), request.getForwarded(), request.getRequestedBy());
    replies.send(reply, () -> clusterApi.get().stepDown(request, context));
  }

  @Override
  public void isolateLeader(
      IsolateLeaderRequest request, StreamObserver<IsolateLeaderReply> reply) {
    RequestContext context =
        requestContext(request.getTimeoutMs(), request.getForwarded(), request.getRequestedBy());
    replies.send(reply, () -> clusterApi.get().isolateLeader(request, context));
  }

  @Override
  public void elections(ElectionsRequest request, StreamObserver<ElectionList> reply) {
    replies.send(reply, () -> clusterApi.get().elections(request, requestContext(0)));
  }

  @Override
  public void top(TopRequest request, StreamObserver<TopReport> reply) {
    replies.send(reply, () -> clusterApi.get().load().top(request, requestContext(0)));
  }

  @Override
  public void clients(ClientsRequest request, StreamObserver<ClientList> reply) {
    replies.send(reply, () -> clusterApi.get().load().clients(request, requestContext(0)));
  }

  @Override
  public void watches(ClientsRequest request, StreamObserver<WatchList> reply) {
    replies.send(reply, () -> clusterApi.get().load().watches(request, requestContext(0)));
  }

  @Override
  public void addNode(AddNodeRequest request, StreamObserver<MembershipReply> reply) {
    RequestContext context =
        requestContext(request.getTimeoutMs(), request.getForwarded(), request.getRequestedBy());
    replies.send(reply, () -> clusterApi.get().addNode(request, context));
  }

  @Override
  public void removeNode(NodeRequest request, StreamObserver<MembershipReply> reply) {
    replies.send(reply, () -> clusterApi.get().removeNode(request, requestContext(request)));
  }

  @Override
  public void promoteNode(NodeRequest request, StreamObserver<MembershipReply> reply) {
    replies.send(reply, () -> clusterApi.get().promoteNode(request, requestContext(request)));
  }

  @Override
  public void demoteNode(NodeRequest request, StreamObserver<MembershipReply> reply) {
    replies.send(reply, () -> clusterApi.get().demoteNode(request, requestContext(request)));
  }

  @Override
  public void drainNode(NodeRequest request, StreamObserver<MembershipReply> reply) {
    replies.send(reply, () -> clusterApi.get().drainNode(request, requestContext(request)));
  }

  @Override
  public void okToStop(NodeRequest request, StreamObserver<OkToStopReply> reply) {
    replies.send(
        reply, () -> clusterApi.get().okToStop(request, requestContext(request.getTimeoutMs())));
  }

  @Override
  public void scrub(ScrubRequest request, StreamObserver<ScrubReport> reply) {
    RequestContext context = requestContext(request.getTimeoutMs(), request.getForwarded(), "");
    replies.send(reply, () -> clusterApi.get().scrub(request, context));
  }

  @Override
  public void promoteReplica(PromotionRequest request, StreamObserver<PromotionReply> reply) {
    replies.sendResult(reply, () -> node.promote(request, CallerInterceptor.caller()));
  }

  @Override
  public void setReplicationMode(PromotionRequest request, StreamObserver<PromotionReply> reply) {
    replies.send(
        reply,
        () -> {
          if (request.getMode().isEmpty()) {
            throw RequestException.invalid("a mode change requires a mode");
          }
          return CompletableFuture.completedFuture(
              node.promote(request, CallerInterceptor.caller()));
        });
  }

  @Override
  public void rollbacks(RollbackRequest request, StreamObserver<RollbackReply> reply) {
    replies.sendResult(reply, () -> node.rollbacks(request, CallerInterceptor.caller()));
  }

  @Override
  public void measureDisk(MeasureDiskRequest request, StreamObserver<DirectoryUsage> reply) {
    replies.sendResult(reply, node::measureDisk);
  }

  @Override
  public void compactDisk(CompactDiskRequest request, StreamObserver<DirectoryUsage> reply) {
    replies.sendResult(reply, node::compactDisk);
  }

  @Override
  public void resync(ResyncRequest request, StreamObserver<ResyncReply> reply) {
    replies.sendResult(reply, () -> node.resync(request, CallerInterceptor.caller()));
  }

  @Override
  public void promoteMirror(
      PromoteMirrorRequest request, StreamObserver<PromoteMirrorReply> reply) {
    replies.sendResult(reply, () -> node.promoteMirror(request, CallerInterceptor.caller()));
  }

  @Override
  public void configureReplication(
      ReplicationSettings settings, StreamObserver<ReplicationConfigured> reply) {
    replies.send(
        reply,
        () -> {
          try {
            String message = node.configure(ReplicationSettingsMapper.toJson(settings)).message();
            return CompletableFuture.completedFuture(
                ReplicationConfigured.newBuilder().setMessage(message).build());
          } catch (ConfigException e) {
            throw RequestException.invalid(String.valueOf(e.getMessage()));
          }
        });
  }

  private static RequestContext requestContext(NodeRequest request) {
    return requestContext(request.getTimeoutMs(), request.getForwarded(), request.getRequestedBy());
  }

  private static RequestContext requestContext(int timeoutMs) {
    return requestContext(timeoutMs, false, "");
  }

  /**
   * Creates the context of a call. The request's fields grant nothing: {@code forwarded} only
   * prevents further forwarding, and {@code requestedBy} only names a caller that has not been
   * identified.
   */
  private static RequestContext requestContext(
      int timeoutMs, boolean forwarded, String requestedBy) {
    Caller caller = CallerInterceptor.caller();
    String name = caller.principal().name();
    if (name.isEmpty()) {
      name = requestedBy.isEmpty() ? caller.clientAddress() : requestedBy;
    }
    return new RequestContext(
        Deadline.ofRequest(timeoutMs),
        new Caller(
            forwarded ? Caller.Origin.NODE : caller.origin(),
            name,
            caller.credentials(),
            caller.principal()));
  }
}
