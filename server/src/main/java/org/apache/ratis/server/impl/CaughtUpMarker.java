package org.apache.ratis.server.impl;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Tells the Ratis leader that a member has caught up, so that membership changes no longer wait for
 * that member. Ratis 3.3.1 sets this flag only for new voters. Every later membership change would
 * therefore wait for learners, for voters promoted from learners, and for members whose replication
 * thread was restarted (docs/development/design/membership.md).
 *
 * <p>RATIS-2283 fixed part of the problem. Tested by {@code AddedMemberIT}. This class is in Ratis'
 * package because the flag is not public.
 */
public final class CaughtUpMarker {
  private CaughtUpMarker() {}

  /**
   * Marks the follower as caught up if it is already a member or is being added as a learner. There
   * is no need to wait for a new learner, because it does not count toward any majority. Waiting
   * would also block all other membership changes if the learner died. The flag does not affect
   * whether the follower may vote.
   */
  public static void mark(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (leader.isFollowerBootstrapping(follower)
        && (follower.getPeer().getStartupRole() == RaftPeerRole.LISTENER
            || division
                    .getRaftConf()
                    .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
                != null)) {
      // Take the Raft member's lock, because the leader's event thread holds it while checking
      // which followers are still catching up.
      synchronized (division) {
        // Make the leader's event thread recheck the pending membership change once the lock is
        // released. Under write load, the thread would otherwise never do so. This call must come
        // before the follower is marked as caught up, or it has no effect.
        leader.onFollowerSuccessAppendEntries(follower);
        ((FollowerInfoImpl) follower).catchUp();
      }
    }
  }
}
