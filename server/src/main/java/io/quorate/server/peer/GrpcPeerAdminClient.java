package io.quorate.server.peer;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterGrpc.ClusterFutureStub;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.UnaryCall;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Calls another node's Cluster service over gRPC, to forward administrative requests. The methods
 * must be called on the thread that handles the client's call, whose identity they pass on.
 */
public final class GrpcPeerAdminClient implements PeerAdminClient {
  private final Function<String, Channel> channels;

  /**
   * Creates a client that forwards administrative requests to other nodes.
   *
   * @param channels a function that maps an address (host:port) to a long-lived channel that
   *     reconnects automatically
   */
  public GrpcPeerAdminClient(Function<String, Channel> channels) {
    this.channels = channels;
  }

  @Override
  public CompletableFuture<LeaderChange> transferLeadership(
      String address, TransferRequest request, Deadline deadline) {
    TransferRequest sent = request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
    return call(address, deadline, stub -> stub.transferLeadership(sent));
  }

  @Override
  public CompletableFuture<LeaderChange> stepDown(
      String address, StepDownRequest request, Deadline deadline) {
    StepDownRequest sent = request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
    return call(address, deadline, stub -> stub.stepDown(sent));
  }

  @Override
  public CompletableFuture<IsolateLeaderReply> isolateLeader(
      String address, IsolateLeaderRequest request, Deadline deadline) {
    IsolateLeaderRequest sent = request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
    return call(address, deadline, stub -> stub.isolateLeader(sent));
  }

  @Override
  public CompletableFuture<MembershipReply> addNode(
      String address, AddNodeRequest request, Deadline deadline) {
    AddNodeRequest sent = request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
    return call(address, deadline, stub -> stub.addNode(sent));
  }

  @Override
  public CompletableFuture<MembershipReply> removeNode(
      String address, NodeRequest request, Deadline deadline) {
    NodeRequest sent = withTimeout(request, deadline);
    return call(address, deadline, stub -> stub.removeNode(sent));
  }

  @Override
  public CompletableFuture<MembershipReply> promoteNode(
      String address, NodeRequest request, Deadline deadline) {
    NodeRequest sent = withTimeout(request, deadline);
    return call(address, deadline, stub -> stub.promoteNode(sent));
  }

  @Override
  public CompletableFuture<MembershipReply> demoteNode(
      String address, NodeRequest request, Deadline deadline) {
    NodeRequest sent = withTimeout(request, deadline);
    return call(address, deadline, stub -> stub.demoteNode(sent));
  }

  @Override
  public CompletableFuture<MembershipReply> drainNode(
      String address, NodeRequest request, Deadline deadline) {
    NodeRequest sent = withTimeout(request, deadline);
    return call(address, deadline, stub -> stub.drainNode(sent));
  }

  @Override
  public CompletableFuture<ScrubReport> scrub(
      String address, ScrubRequest request, Deadline deadline) {
    ScrubRequest sent = request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
    return call(address, deadline, stub -> stub.scrub(sent));
  }

  @Override
  public CompletableFuture<NodeStatus> localStatus(String address, Deadline deadline) {
    return call(address, deadline, stub -> stub.localStatus(StatusRequest.getDefaultInstance()));
  }

  @Override
  public CompletableFuture<RollbackReply> rollbacks(
      String address, RollbackRequest request, Deadline deadline) {
    return call(address, deadline, stub -> stub.rollbacks(request));
  }

  /** Forwards a change to the access control policy. */
  public CompletableFuture<ChangePolicyReply> changePolicy(
      String address, AuthChange change, RequestContext call) {
    Deadline deadline = call.deadline();
    // The leader gets less time, so that it can report a change that is applied but lacks a
    // majority.
    int timeoutMs = remainingMillis(deadline);
    var sent =
        ChangePolicyRequest.newBuilder()
            .setChange(change)
            .setTimeoutMs(timeoutMs - timeoutMs / 10)
            .build();
    return UnaryCall.future(
        () ->
            AuthGrpc.newFutureStub(channel(address))
                .withDeadlineAfter(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
                .changePolicy(sent),
        failure -> toException(address, failure));
  }

  private Channel channel(String address) {
    return CallerInterceptor.onBehalfOfCaller(channels.apply(address));
  }

  private static RequestException toException(String address, Throwable failure) {
    return neverConnected(failure)
        ? RequestException.unavailable(address + " is unreachable")
        : GrpcErrorMapper.fromStatus(failure);
  }

  private <T> CompletableFuture<T> call(
      String address, Deadline deadline, Function<ClusterFutureStub, ListenableFuture<T>> method) {
    return UnaryCall.future(
        () ->
            method.apply(
                ClusterGrpc.newFutureStub(channel(address))
                    .withDeadlineAfter(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)),
        failure -> toException(address, failure));
  }

  /** Returns whether the call failed while connecting, so that the other node never received it. */
  private static boolean neverConnected(Throwable failure) {
    // These exception types are thrown only by connect() and DNS resolution, before anything is
    // sent. gRPC retries are disabled, so no earlier attempt can have reached the other node.
    Throwable cause = failure.getCause();
    return cause instanceof ConnectException || cause instanceof UnknownHostException;
  }

  private static NodeRequest withTimeout(NodeRequest request, Deadline deadline) {
    return request.toBuilder().setTimeoutMs(remainingMillis(deadline)).build();
  }

  /**
   * Returns the remaining time in milliseconds, but at least 1, because 0 would select the default
   * timeout.
   */
  private static int remainingMillis(Deadline deadline) {
    return Math.clamp(deadline.remaining().toMillis(), 1, Integer.MAX_VALUE);
  }
}
