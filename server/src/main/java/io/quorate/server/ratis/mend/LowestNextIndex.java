package io.quorate.server.ratis.mend;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Keeps a leader from going back behind what a follower knows to be committed. In Ratis 3.3.0 a
 * follower that has a checkpoint and no log refuses a heartbeat that names an earlier entry, and
 * asks for the one before that. And a leader that pauses after errors for longer than its heartbeat
 * interval sends heartbeats only. So it went back through its whole log, ten entries a second, and
 * the follower got nothing meanwhile.
 *
 * <p>No issue is known. Held by {@code LowestNextIndexTest}; {@code ForcedPromotionTest} meets it
 * in some rounds.
 */
public final class LowestNextIndex implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // a reply stays a reply
          public void sendMessage(R message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (R) raised(reply) : message);
          }
        },
        headers);
  }

  /** To what Ratis itself answers when it is sent entries that are committed already. */
  static AppendEntriesReplyProto raised(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.INCONSISTENCY
            && reply.getNextIndex() <= reply.getFollowerCommit()
        ? reply.toBuilder().setNextIndex(reply.getFollowerCommit() + 1).build()
        : reply;
  }
}
