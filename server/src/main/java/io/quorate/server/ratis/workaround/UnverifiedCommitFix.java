package io.quorate.server.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Keeps a follower from committing an entry that it has not compared with the leader's. If an
 * AppendEntries request names no previous entry, Ratis 3.3.1 takes the previous index to be 0
 * instead of -1, so even a heartbeat commits the follower's entry 0. If that entry is from a leader
 * whose term ended early, the follower then refuses to replace it, and never catches up.
 *
 * <p>This must be the last interceptor to see a request, because the others need the leader's real
 * commit index. Tested by {@code FollowerMismatchTest}.
 */
public final class UnverifiedCommitFix implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      // The cast is safe, because the modified request has the same type as the original.
      @Override
      @SuppressWarnings("unchecked")
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof AppendEntriesRequestProto request && !request.hasPreviousLog()
                ? (Q) withVerifiedCommit(request)
                : message);
      }
    };
  }

  /** Limits the commit index to the last entry that the request itself contains. */
  private static AppendEntriesRequestProto withVerifiedCommit(AppendEntriesRequestProto request) {
    long verified =
        request.getEntriesCount() == 0
            ? RaftLog.INVALID_LOG_INDEX
            : request.getEntriesList().getLast().getIndex();
    return request.getLeaderCommit() <= verified
        ? request
        : request.toBuilder().setLeaderCommit(verified).build();
  }
}
