package io.quorate.server.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Speeds up recovery from a log mismatch by having the follower ask the leader to resend everything
 * after the follower's commit index. In Ratis 3.3.1, each rejection moves the leader's next index
 * back by only one entry, even into the range that the follower's snapshot covers. The leader
 * pauses after each rejection, so it would walk back through the log at ten entries per second
 * while the follower receives nothing.
 *
 * <p>Tested by {@code NextIndexBackoffFixTest} and {@code FollowerMismatchTest}.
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
          // The cast is safe, because the modified reply has the same type as the original.
          @Override
          @SuppressWarnings("unchecked")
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
   * Rewrites a follower's AppendEntries rejection so that the leader resends everything after the
   * follower's commit index. Returns the reply unchanged if the follower's log is merely too short,
   * rather than conflicting.
   */
  static AppendEntriesReplyProto corrected(AppendEntriesReplyProto reply, long logNextIndex) {
    return reply.getNextIndex() < logNextIndex || reply.getNextIndex() <= reply.getFollowerCommit()
        ? reply.toBuilder().setNextIndex(reply.getFollowerCommit() + 1).build()
        : reply;
  }
}
