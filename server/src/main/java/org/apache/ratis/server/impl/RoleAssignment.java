package org.apache.ratis.server.impl;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;

/**
 * Assigns Raft roles directly, without an election, when a node is promoted to primary. By then the
 * members have agreed outside Raft that this node will be the only voter. This class is in Ratis'
 * package because in Ratis 3.3.0 only a leader can change the membership, and the in-memory role
 * changes only on a restart. Tested by {@code PromotionTest}.
 */
public final class RoleAssignment {
  private RoleAssignment() {}

  /**
   * Makes this member the only voter and the leader of the next term. Blocks briefly.
   *
   * @param members all members with their roles: FOLLOWER for this member and LISTENER for the
   *     others
   * @param term the term that precedes the new leader's term
   */
  public static void becomeLeader(
      RaftServer.Division division, Collection<RaftPeer> members, long term) throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    // Wait for the old role's threads before taking the server lock, because they may need that
    // lock to exit.
    stopRole(server, term).join();
    synchronized (server) {
      configure(server, members);
      server.getState().updateCurrentTerm(term);
      server.getRole().transitionRole(RaftPeerRole.FOLLOWER);
      // Becoming a candidate also persists the term, so no separate write is needed.
      server.changeToCandidate(true);
    }
  }

  /**
   * Makes this member a learner that follows the leader of any term after the given one. Blocks
   * until the role has changed.
   */
  public static void becomeLearner(
      RaftServer.Division division, Collection<RaftPeer> members, long term) throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    stopRole(server, term).join();
    synchronized (server) {
      configure(server, members);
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

  private static void configure(RaftServerImpl server, Collection<RaftPeer> members) {
    ServerState state = server.getState();
    long next = state.getNextIndex();
    state.truncate(next);
    Map<Boolean, List<RaftPeer>> voters =
        members.stream()
            .collect(
                Collectors.partitioningBy(peer -> peer.getStartupRole() != RaftPeerRole.LISTENER));
    state.setRaftConf(
        RaftConfigurationImpl.newBuilder()
            .setConf(voters.get(true), voters.get(false))
            .setLogEntryIndex(next)
            .build());
  }
}
