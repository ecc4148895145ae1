package io.quorate.server.ratis;

import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Records the last vote that this node granted, which Ratis does not expose. Pre-votes and earlier
 * votes are not kept. Thread-safe.
 */
final class VoteRecorder implements ServerInterceptor {
  private record Vote(long term, String candidate) {}

  private volatile Vote last = new Vote(0, "");

  /**
   * Returns the peer ID of the candidate that this node voted for in the given term, or empty if no
   * such vote is recorded.
   */
  Optional<String> votedFor(long term) {
    Vote vote = last;
    return vote.term() == term ? Optional.of(vote.candidate()) : Optional.empty();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    RecordingCall<Q, R> recording = new RecordingCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(recording, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof RequestVoteRequestProto request && !request.getPreVote()) {
          recording.requested =
              new Vote(
                  request.getCandidateTerm(),
                  request.getServerRequest().getRequestorId().toStringUtf8());
        }
        super.onMessage(message);
      }
    };
  }

  private final class RecordingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private volatile Vote requested = new Vote(0, "");

    RecordingCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void sendMessage(R message) {
      if (message instanceof RequestVoteReplyProto reply
          && reply.getServerReply().getSuccess()
          && requested.term() > 0) {
        last = requested;
      }
      super.sendMessage(message);
    }
  }
}
