package io.quorate.server.raft.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Makes a follower whose log does not match ask for the entry after its commit index. In Ratis
 * 3.3.0 it asks for the entry before the one that it rejected, even below its own checkpoint. The
 * leader pauses after each rejection, so it walked back through the log at ten entries per second
 * while the follower received nothing.
 *
 * <p>No upstream issue is known. Tested by {@code LowestNextIndexTest} and {@code
 * FollowerMismatchTest}.
 */
public final class LowestNextIndex implements ServerInterceptor {
  private final FollowerLog log;

  public LowestNextIndex(FollowerLog log) {
    this.log = log;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // a reply stays a reply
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

  /** Leaves only a request for the end of a log that is merely too short unchanged. */
  static AppendEntriesReplyProto corrected(AppendEntriesReplyProto reply, long logNextIndex) {
    return reply.getNextIndex() < logNextIndex || reply.getNextIndex() <= reply.getFollowerCommit()
        ? reply.toBuilder().setNextIndex(reply.getFollowerCommit() + 1).build()
        : reply;
  }
}
