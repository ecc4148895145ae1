package io.quorate.server.raft.ratis.workaround;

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
 * Refuses what is not of Ratis' protocol between servers: its services for clients and for
 * administrators answer at the same port, and would let anybody write past the engine's sessions or
 * change the members. Refuses Raft requests that are meant for another peer id, or for a group that
 * is not open, and hands the others to the filters of their group. Ratis 3.3.0 looks at the group
 * only: a wiped voter that returns under a new id at its old address would take the old id's
 * appends and votes, be counted as the voter that it no longer is, and so break the rule that a
 * wiped node never votes under its old identity. And it lets a request into a division that is just
 * being started, which then fails to start for good: its storage stays locked.
 *
 * <p>No issue is known. Held by {@code RecipientCheckTest} and {@code RatisHostTest}.
 */
public final class RecipientCheck implements ServerInterceptor {
  private final ByteString self;
  private final Function<ByteString, Optional<List<ServerInterceptor>>> groups;

  /**
   * @param groups id of a group → what sees its calls, the last one first; empty = it is not open
   */
  public RecipientCheck(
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
          Status.PERMISSION_DENIED.withDescription("this port is for Raft between nodes"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    call.request(1); // only a message says which group a call is for
    return new Arrival<>(call, headers, next);
  }

  /** A call, which is for one group and begins for it with its first message. */
  private final class Arrival<Q, R> extends ServerCall.Listener<Q> {
    private final ServerCall<Q, R> call;
    private final Metadata headers;
    private final ServerCallHandler<Q, R> next;
    private ServerCall.@Nullable Listener<Q> begun;
    private boolean refused;

    Arrival(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      this.call = call;
      this.headers = headers;
      this.next = next;
    }

    @Override
    public void onMessage(Q message) {
      if (refused) {
        return;
      }
      RaftRpcRequestProto header = header(message);
      if (!header.getReplyId().equals(self)) {
        refuse(
            Status.FAILED_PRECONDITION.withDescription(
                "this is peer "
                    + self.toStringUtf8()
                    + ", not "
                    + header.getReplyId().toStringUtf8()));
        return;
      }
      Optional<List<ServerInterceptor>> filters = groups.apply(header.getRaftGroupId().getId());
      if (filters.isEmpty()) {
        refuse(Status.UNAVAILABLE.withDescription("this peer's part of the group is not open"));
        return;
      }
      if (begun == null) {
        begun = begin(filters.get());
      }
      begun.onMessage(message);
    }

    private ServerCall.Listener<Q> begin(List<ServerInterceptor> filters) {
      ServerCallHandler<Q, R> handler = next;
      for (ServerInterceptor filter : filters) {
        ServerCallHandler<Q, R> behind = handler;
        handler = (mine, metadata) -> filter.interceptCall(mine, metadata, behind);
      }
      return handler.startCall(call, headers);
    }

    private void refuse(Status why) {
      refused = true;
      call.close(why, new Metadata());
      if (begun != null) {
        begun.onCancel();
      }
    }

    @Override
    public void onHalfClose() {
      if (refused) {
        return;
      }
      if (begun == null) { // without a message
        begun = begin(List.of());
      }
      begun.onHalfClose();
    }

    @Override
    public void onCancel() {
      if (!refused && begun != null) {
        begun.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (begun != null) {
        begun.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (begun != null) {
        begun.onReady();
      }
    }
  }

  private static RaftRpcRequestProto header(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto append -> append.getServerRequest();
      case RequestVoteRequestProto vote -> vote.getServerRequest();
      case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
      case StartLeaderElectionRequestProto election -> election.getServerRequest();
      case ReadIndexRequestProto read -> read.getServerRequest();
      default -> throw new IllegalArgumentException("not between servers: " + message.getClass());
    };
  }
}
