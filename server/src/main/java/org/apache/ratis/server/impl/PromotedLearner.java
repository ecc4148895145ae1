package org.apache.ratis.server.impl;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a deadlock when a learner is promoted to a voter. In {@code
 * ServerState.updateConfiguration}, Ratis 3.3.1 waits for the election timer thread to exit while
 * holding a lock that this thread may need. The member then accepts no entries and grants no votes
 * until its process is killed. This interceptor stops the thread before a configuration entry
 * reaches Ratis. It is in Ratis' package because the thread is not publicly accessible.
 *
 * <p>Tested by {@code PromotedLearnerTest}.
 */
public final class PromotedLearner implements ServerInterceptor {
  private final Supplier<RaftServer.@Nullable Division> division;

  /**
   * Creates the interceptor.
   *
   * @param division a supplier of the local Raft member, which returns null while the member is not
   *     running
   */
  public PromotedLearner(Supplier<RaftServer.@Nullable Division> division) {
    this.division = division;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append
            && division.get() instanceof RaftServerImpl server
            && server.getInfo().isListener()
            && append.getEntriesList().stream().anyMatch(LogEntryProto::hasConfigurationEntry)) {
          // Wait for the election timer thread without holding the server lock, because that thread
          // may need the lock to exit.
          stopElectionTimer(server).join();
          super.onMessage(message);
          restartElectionTimer(server);
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  private static CompletableFuture<Void> stopElectionTimer(RaftServerImpl server) {
    // Lock the server to exclude concurrent role changes, which Ratis makes under the same lock.
    synchronized (server) {
      return server.getInfo().isListener()
          ? server.getRole().shutdownFollowerState()
          : CompletableFuture.completedFuture(null);
    }
  }

  /** Restarts the election timer thread, unless Ratis has done so for a new role. */
  private static void restartElectionTimer(RaftServerImpl server) {
    synchronized (server) {
      // VoterActivation may have made the learner a follower in the meantime.
      if ((server.getInfo().isListener() || server.getInfo().isFollower())
          && server.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
          && server.getRole().getFollowerState().isEmpty()) {
        server.getRole().startFollowerState(server, "the membership has changed");
      }
    }
  }
}
