package io.quorate.server.ratis;

import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;

/** A call whose reply to a vote request can be turned into a denial. Thread-safe. */
final class VoteFilteringCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private volatile boolean deny;

  VoteFilteringCall(ServerCall<Q, R> call) {
    super(call);
  }

  /** Denies the vote, whatever Ratis decides. Call before Ratis receives the request. */
  void deny() {
    deny = true;
  }

  // The cast is safe, because the modified reply has the same type as the original.
  @Override
  @SuppressWarnings("unchecked")
  public void sendMessage(R message) {
    if (deny && message instanceof RequestVoteReplyProto reply) {
      var denial = reply.toBuilder();
      denial.getServerReplyBuilder().setSuccess(false);
      super.sendMessage((R) denial.build());
    } else {
      super.sendMessage(message);
    }
  }
}
