package org.apache.ratis.server.impl;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;

/**
 * Assigns Raft roles directly, without an election, when a node is promoted to primary. By then the
 * members have agreed outside Raft that this node will be the only voter. This class is in Ratis'
 * package because in Ratis 3.3.1 only a leader can change the membership, and the in-memory role
 * changes only on a restart. Tested by {@code PromotionProtocolIT}.
 */
public final class RoleAssignment {
  private RoleAssignment() {}

  /** Makes this member the only voter and the first leader of the epoch. Blocks briefly. */
  public static void becomeLeader(RaftServer.Division division, LogConfiguration.Epoch epoch)
      throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    // Wait for the old role's threads before taking the server lock, because they may need that
    // lock to exit.
    stopRole(server, epoch.term()).join();
    synchronized (server) {
      LogConfiguration.of(server).enter(epoch);
      server.getState().updateCurrentTerm(epoch.term());
      server.getRole().transitionRole(RaftPeerRole.FOLLOWER);
      // Becoming a candidate also persists the term, so no separate write is needed.
      server.changeToCandidate(true);
    }
  }

  /**
   * Makes this member a learner that follows the leader of the epoch. Blocks until the role has
   * changed.
   */
  public static void becomeLearner(RaftServer.Division division, LogConfiguration.Epoch epoch)
      throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    stopRole(server, epoch.term()).join();
    synchronized (server) {
      LogConfiguration.of(server).enter(epoch);
      server.getRole().transitionRole(RaftPeerRole.LISTENER);
      server.getRole().startFollowerState(server, "a new epoch");
    }
  }

  /**
   * Makes this member give up its role and stay inactive until it is assigned a new one. Returns
   * immediately.
   */
  public static void resign(RaftServer.Division division) throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    var _ = stopRole(server, server.getState().getCurrentTerm());
  }

  /**
   * Makes a follower of the given term start an election without a pre-vote, and returns whether it
   * did. Ratis' request for this is refused unless the follower has an entry of that term.
   */
  public static boolean campaign(RaftServer.Division division, long term) {
    RaftServerImpl server = (RaftServerImpl) division;
    synchronized (server) {
      var info = server.getInfo();
      boolean follows = info.isAlive() && info.isFollower() && info.getCurrentTerm() == term;
      if (follows) {
        server.changeToCandidate(true);
      }
      return follows;
    }
  }

  /**
   * Makes a leader or a candidate a follower in its current term. The caller must hold the member's
   * lock.
   */
  public static void stepDown(RaftServer.Division division) {
    RaftServerImpl server = (RaftServerImpl) division;
    try {
      if (server.getInfo().isLeader() || server.getInfo().isCandidate()) {
        var _ =
            server.changeToFollowerAndPersistMetadata(
                server.getState().getCurrentTerm(), false, "a failed self-check");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Stops the threads of the member's current role, and returns a future that completes when they
   * have exited.
   */
  private static CompletableFuture<Void> stopRole(RaftServerImpl server, long term)
      throws IOException {
    synchronized (server) {
      CompletableFuture<Void> stopped =
          server.getInfo().isListener()
              ? CompletableFuture.completedFuture(null)
              : server.changeToFollowerAndPersistMetadata(term, false, "a new epoch");
      return CompletableFuture.allOf(stopped, server.getRole().shutdownFollowerState());
    }
  }
}
