package io.quorate.server.raft.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Speeds up recovery from a log mismatch by having the follower ask the leader to resend everything
 * after the follower's commit index. In Ratis 3.3.0 the follower asks only for the entry before the
 * one that it rejected, even if that lies below its own checkpoint. The leader pauses after each
 * rejection, so it would walk back through the log at ten entries per second while the follower
 * receives nothing.
 *
 * <p>No upstream issue is known. Tested by {@code NextIndexBackoffFixTest} and {@code
 * FollowerMismatchTest}.
 */
public final class NextIndexBackoffFix implements ServerInterceptor {
  private final FollowerLog log;

  public NextIndexBackoffFix(FollowerLog log) {
    this.log = log;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // The reply keeps its type.
          public void sendMessage(R message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                        && reply.getResult() == AppendResult.INCONSISTENCY
                    ? (R) corrected(reply, log.nextIndex())
                    : message);
          }
        },
        headers);
  }

  /**
   * Returns the rejection with its next index set to the entry after the follower's commit index.
   * The reply is unchanged if the follower's log is merely too short.
   */
  static AppendEntriesReplyProto corrected(AppendEntriesReplyProto reply, long logNextIndex) {
    return reply.getNextIndex() < logNextIndex || reply.getNextIndex() <= reply.getFollowerCommit()
        ? reply.toBuilder().setNextIndex(reply.getFollowerCommit() + 1).build()
        : reply;
  }
}
