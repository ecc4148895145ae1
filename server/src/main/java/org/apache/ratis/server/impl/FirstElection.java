package org.apache.ratis.server.impl;

import org.apache.ratis.server.RaftServer;

/**
 * Ends the use of the separate election timeouts that apply from a Raft member's start until it
 * first knows a leader. This class is in Ratis' package because Ratis 3.3.1 has no public method
 * for that.
 */
public final class FirstElection {
  private FirstElection() {}

  /** Makes the local Raft member use its regular election timeouts. Does not block. */
  public static void end(RaftServer.Division division) {
    ((RaftServerImpl) division).setFirstElection("adaptive timeouts");
  }
}
