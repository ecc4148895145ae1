package org.apache.ratis.server.impl;

import org.apache.ratis.server.RaftServer;

/**
 * Keeps a Raft member from starting elections. When its election timeout expires, a paused member
 * becomes a candidate that does nothing, until {@link VoteFile#repair} or a leader makes it a
 * follower again. This class is in Ratis' package because Ratis' public API can only pause a member
 * that is already running.
 */
public final class ElectionPause {
  private ElectionPause() {}

  /** Pauses or resumes elections on the local Raft member. Does not block. */
  public static void set(RaftServer.Division division, boolean paused) {
    ((RaftServerImpl) division).getRole().setLeaderElectionPause(paused);
  }
}
