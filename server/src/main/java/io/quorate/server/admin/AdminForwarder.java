package io.quorate.server.admin;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.cluster.status.StatusService;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.UnaryCall;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs an administrative request on this member, or forwards it to the member that must serve it.
 * That member authorizes the client again. Thread-safe; the methods block.
 *
 * @param channels maps a gRPC address to a channel that reconnects automatically
 */
public record AdminForwarder(Replicator replicator, Function<String, Channel> channels) {
  /**
   * How long a request waits for a leader. This is enough for an election and the new leader's
   * first commit; without a quorum, waiting longer would not help.
   */
  private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(2);

  /** Runs {@code local} if this member is the leader, and otherwise forwards the request. */
  <Q, A> A onLeader(
      MethodDescriptor<Q, A> method, Q request, RequestContext context, Supplier<A> local) {
    BlockingWaits.until(
        () -> replicator.leadership().ready() || hasRemoteLeader(),
        context.deadline().atMost(LEADER_WAIT_TIMEOUT));
    if (replicator.leadership().ready()) {
      try {
        return local.get();
      } catch (ClusterAdmin.SteppedDownException e) {
        BlockingWaits.until(() -> !replicator.leadership().leader().isEmpty(), context.deadline());
      }
    } else if (context.caller().isNode()) {
      MembershipChanger.requireLeader(replicator);
    }
    String address = leaderAddress();
    String unreachable =
        "the %s at %s is unreachable; nothing was changed"
            .formatted(hasPrimary() ? "primary" : "leader", address);
    return send(address, unreachable, method, request, context);
  }

  /** Runs a call that any node serves on the member with the given name or ID. */
  public <Q extends Message, A extends Message> A runOn(
      String name, AdminCall<Q, A> call, AdminServices self, Q request, RequestContext context) {
    return onMember(name, call.method(), request, context, () -> call.run(self, request, context));
  }

  /** Runs {@code local} if the name or ID is this member's, and otherwise forwards the request. */
  <Q, A> A onMember(
      String name,
      MethodDescriptor<Q, A> method,
      Q request,
      RequestContext context,
      Supplier<A> local) {
    PeerAddress member = StatusService.member(replicator.membership(), name);
    if (member.id().equals(replicator.self())) {
      return local.get();
    }
    if (context.caller().isNode()) {
      throw RequestException.refused(
          "the request reached %s instead of %s"
              .formatted(replicator.membership().nameOf(replicator.self()), member.name()));
    }
    A reply = send(member.grpc(), member.grpc() + " is unreachable", method, request, context);
    // A wiped node can have the name and the address of the member that it will replace.
    if (reply instanceof NodeStatus status && !status.getNodeId().equals(member.id())) {
      throw RequestException.unavailable("another node responds at " + member.grpc());
    }
    return reply;
  }

  boolean hasPrimary() {
    return replicator.commitPolicy().hasPrimary();
  }

  private <Q, A> A send(
      String address,
      String unreachable,
      MethodDescriptor<Q, A> method,
      Q request,
      RequestContext context) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(context.deadline().remaining());
    CompletableFuture<A> reply =
        UnaryCall.future(
            () -> {
              Channel channel =
                  CallerInterceptor.onBehalfOf(context.caller(), channels.apply(address));
              return ClientCalls.futureUnaryCall(channel.newCall(method, options), request);
            },
            failure ->
                neverConnected(failure)
                    ? RequestException.unavailable(unreachable)
                    : GrpcErrorMapper.fromStatus(failure));
    return BlockingWaits.result(
        reply, context.deadline(), Outcome.UNKNOWN, "the request to " + address);
  }

  /** Returns whether the call failed while connecting, so that the other node never received it. */
  private static boolean neverConnected(Throwable failure) {
    // These exception types are thrown only by connect() and DNS resolution, before anything is
    // sent. gRPC retries are disabled, so no earlier attempt can have reached the other node.
    Throwable cause = failure.getCause();
    return cause instanceof ConnectException || cause instanceof UnknownHostException;
  }

  /** Returns the leader's gRPC address, or throws {@code UNAVAILABLE} if no leader is known. */
  private String leaderAddress() {
    String address = replicator.leaderAddress();
    if (address.isEmpty()) {
      throw RequestException.unavailable(
          replicator
              .unconfirmedReason()
              .orElse(
                  hasPrimary()
                      ? "there is no primary; nothing was changed"
                      : "no leader is known; a majority of the voters must be running and able to"
                          + " reach each other"));
    }
    return address;
  }

  private boolean hasRemoteLeader() {
    Leadership leadership = replicator.leadership();
    return !leadership.isLeader()
        && !leadership.leader().isEmpty()
        && !leadership.leader().equals(replicator.self());
  }
}
