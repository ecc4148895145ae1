package org.apache.ratis.server.impl;

import io.quorate.server.ratis.workaround.PrivateField;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Makes a member a follower when an election needs it. In Ratis 3.3.1, a promoted learner neither
 * votes nor campaigns until it has the final configuration, and a member that starts under a joint
 * configuration waits for a leader unless both sides list it. If the leader fails at that point,
 * the other voters count on a member that cannot answer.
 *
 * <p>Any member may vote, because a candidate counts only the voters of its own configuration (Raft
 * dissertation, section 4.1). If the change is abandoned, {@code RaftMemberSupervisor} restores the
 * role. This class is in Ratis' package because roles cannot be changed publicly. Tested by {@code
 * AddedMemberIT}.
 */
public final class VoterActivation implements ServerInterceptor {
  private final Supplier<RaftServer.@Nullable Division> division;

  public VoterActivation(Supplier<RaftServer.@Nullable Division> division) {
    this.division = division;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        // A request with term 0 only tests the connection.
        if (message instanceof RequestVoteRequestProto request
            && request.getCandidateTerm() > 0
            && division.get() instanceof RaftServerImpl server
            && (server.getInfo().isListener() || !server.isRunning())) {
          activate(server, TermIndex.valueOf(request.getCandidateLastEntry()));
        }
        super.onMessage(message);
      }
    };
  }

  private static void activate(RaftServerImpl server, TermIndex candidateLastEntry) {
    synchronized (server) {
      // A candidate asks only its voters. If its log is newer, so may be its configuration.
      if (server.getRaftConf().getPeer(server.getId(), RaftPeerRole.FOLLOWER) == null
          && ServerState.compareLog(server.getState().getLastEntry(), candidateLastEntry) >= 0) {
        return;
      }
      var lifeCycle = (LifeCycle) PrivateField.LIFE_CYCLE.get(server);
      if (server.getInfo().isListener()) {
        server.getRole().transitionRole(RaftPeerRole.FOLLOWER);
      } else if (server.getInfo().isFollower()
          && lifeCycle.compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING)) {
        server.getRole().startFollowerState(server, "a vote request");
      }
    }
  }
}
