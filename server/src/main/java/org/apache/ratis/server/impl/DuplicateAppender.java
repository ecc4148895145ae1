package org.apache.ratis.server.impl;

import io.quorate.server.ratis.workaround.PrivateField;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Lets a leader start while a member is being promoted or demoted. The joint configuration lists
 * that member as both a voter and a learner, so Ratis 3.3.1 creates two appenders for it and fails
 * an assertion. The winner of the election would then have the leader's role, but never send a
 * request.
 *
 * <p>This class is in Ratis' package because the list of appenders is not public. Tested by {@code
 * AddedMemberIT}.
 */
public final class DuplicateAppender {
  private DuplicateAppender() {}

  /**
   * Discards the member's first appender when a starting leader creates the second one. The first
   * has not been started, and Ratis counts only the acknowledgments of the second.
   */
  public static void discard(LeaderState state, RaftPeerId member) {
    var leader = (LeaderStateImpl) state;
    if (!leader.isRunning()) {
      var appenders = (LeaderStateImpl.SenderList) PrivateField.APPENDERS.get(leader);
      appenders.removeAll(leader.getLogAppender(member).stream().toList());
    }
  }
}
