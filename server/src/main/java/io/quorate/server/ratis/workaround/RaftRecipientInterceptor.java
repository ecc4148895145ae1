package io.quorate.server.ratis.workaround;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Validates incoming calls on the Raft port and passes them to the interceptors of their group. It
 * rejects three kinds of calls:
 *
 * <ul>
 *   <li>Calls to Ratis' client and admin services, which share the port. They would let any caller
 *       change the membership or write without a session.
 *   <li>Requests addressed to another peer ID. Ratis 3.3.1 checks only the group, so a wiped voter
 *       that returns with a new ID at its old address would accept appends and vote requests for
 *       the old ID and be counted as that voter. A wiped node must never vote under its old
 *       identity.
 *   <li>Requests for a group that is not open. Ratis lets a request reach a division that is still
 *       starting, after which the start fails permanently because the storage stays locked.
 * </ul>
 *
 * <p>Tested by {@code RaftRecipientInterceptorTest} and {@code RaftServerHostTest}.
 */
public final class RaftRecipientInterceptor implements ServerInterceptor {
  private final ByteString self;
  private final Function<ByteString, Optional<List<ServerInterceptor>>> groups;

  /**
   * Creates the interceptor.
   *
   * @param groups a function that returns the interceptors for a group ID, or empty if the group is
   *     not open or is isolated; the last interceptor in the list sees a call first
   */
  public RaftRecipientInterceptor(
      String self, Function<ByteString, Optional<List<ServerInterceptor>>> groups) {
    this.self = ByteString.copyFromUtf8(self);
    this.groups = groups;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
        call.getMethodDescriptor().getServiceName())) {
      call.close(
          Status.PERMISSION_DENIED.withDescription(
              "this port only accepts Raft traffic between nodes"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    // Request the first message now, because it contains the ID of the Raft group that must handle
    // the call.
    call.request(1);
    return new CheckingListener<>(call, headers, next);
  }

  /**
   * Defers starting a call until its first message identifies the group, and checks the recipient
   * of every message.
   */
  private final class CheckingListener<Q, R> extends ServerCall.Listener<Q> {
    private final ServerCall<Q, R> call;
    private final Metadata headers;
    private final ServerCallHandler<Q, R> next;
    private ServerCall.@Nullable Listener<Q> delegate;
    private boolean rejected;

    CheckingListener(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      this.call = call;
      this.headers = headers;
      this.next = next;
    }

    @Override
    public void onMessage(Q message) {
      if (rejected) {
        return;
      }
      RaftRpcRequestProto header = header(message);
      if (!header.getReplyId().equals(self)) {
        reject(
            Status.FAILED_PRECONDITION.withDescription(
                "this is peer "
                    + self.toStringUtf8()
                    + ", not "
                    + header.getReplyId().toStringUtf8()));
        return;
      }
      Optional<List<ServerInterceptor>> interceptors =
          groups.apply(header.getRaftGroupId().getId());
      if (interceptors.isEmpty()) {
        reject(
            Status.UNAVAILABLE.withDescription(
                "the group is not open on this peer, or is isolated"));
        return;
      }
      if (delegate == null) {
        delegate = startCall(interceptors.get());
      }
      delegate.onMessage(message);
    }

    private ServerCall.Listener<Q> startCall(List<ServerInterceptor> interceptors) {
      ServerCallHandler<Q, R> handler = next;
      for (ServerInterceptor interceptor : interceptors) {
        ServerCallHandler<Q, R> inner = handler;
        handler = (serverCall, metadata) -> interceptor.interceptCall(serverCall, metadata, inner);
      }
      return handler.startCall(call, headers);
    }

    private void reject(Status status) {
      rejected = true;
      call.close(status, new Metadata());
      if (delegate != null) {
        delegate.onCancel();
      }
    }

    @Override
    public void onHalfClose() {
      if (rejected) {
        return;
      }
      // A call without messages names no Raft group, so start it without any group's interceptors.
      if (delegate == null) {
        delegate = startCall(List.of());
      }
      delegate.onHalfClose();
    }

    @Override
    public void onCancel() {
      if (!rejected && delegate != null) {
        delegate.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (delegate != null) {
        delegate.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (delegate != null) {
        delegate.onReady();
      }
    }
  }

  /** Returns the header of a request between Raft servers, which names both sides. */
  public static RaftRpcRequestProto header(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto append -> append.getServerRequest();
      case RequestVoteRequestProto vote -> vote.getServerRequest();
      case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
      case StartLeaderElectionRequestProto election -> election.getServerRequest();
      case ReadIndexRequestProto read -> read.getServerRequest();
      default ->
          throw new IllegalArgumentException(
              "not a Raft server-to-server request: " + message.getClass());
    };
  }
}
