package org.apache.ratis.server.impl;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Marks members as caught up, which ends their bootstrapping phase on the leader. Ratis 3.3.0 does
 * this only for new voters. Every later membership change would therefore wait for learners, for
 * voters promoted from learners, and for members whose log appender was restarted (design 008).
 *
 * <p>RATIS-2283 fixed part of the problem. Tested by {@code AddedMemberTest}. This class is in
 * Ratis' package because the flag is not public.
 */
public final class CaughtUpMarker {
  private CaughtUpMarker() {}

  /**
   * Marks the follower as caught up if it is already a member or is being added as a learner. No
   * majority depends on a new learner, and a change that waited for it to catch up would block all
   * other changes if the learner died. This does not affect whether the follower may vote.
   */
  public static void mark(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (leader.isFollowerBootstrapping(follower)
        && (follower.getPeer().getStartupRole() == RaftPeerRole.LISTENER
            || division
                    .getRaftConf()
                    .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
                != null)) {
      // The leader's event thread checks which followers are bootstrapping under this lock.
      synchronized (division) {
        // This call makes the leader's event thread recheck the pending membership change once the
        // lock is released, which it would not otherwise do under write load. It only has that
        // effect before the follower is marked as caught up.
        leader.onFollowerSuccessAppendEntries(follower);
        ((FollowerInfoImpl) follower).catchUp();
      }
    }
  }
}
