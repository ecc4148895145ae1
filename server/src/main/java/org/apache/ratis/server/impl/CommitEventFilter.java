package org.apache.ratis.server.impl;

import io.quorate.server.ratis.workaround.PrivateField;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Wakes the leader's event thread only if the commit index may be able to advance. Ratis 3.3.1
 * wakes it after the leader's fsync and after each follower's acknowledgment, although only one of
 * these events commits the entry.
 *
 * <p>With several voters, a commit needs both the leader's fsync and an acknowledgment. Ratis
 * stores either index in an atomic variable before this class reads the other one, so of two
 * concurrent events, at least one sees both. No method takes a lock of the log or the member.
 *
 * <p>This class is in Ratis' package because the leadership transfer is not public. Tested by
 * {@code ThreadHandoffsIT}.
 */
public final class CommitEventFilter {
  private CommitEventFilter() {}

  /** Filters the events of the log writer of a member that has started. */
  public static void install(RaftServer.Division division) {
    PrivateField.WRITER_COMMIT_EVENT.<Runnable>replace(
        PrivateField.LOG_WRITER.get(division.getRaftLog()),
        submit ->
            () -> {
              if (mayCommitAfterFsync(division)) {
                submit.run();
              }
            });
  }

  private static boolean mayCommitAfterFsync(RaftServer.Division division) {
    long[] matchIndexes = division.getInfo().getFollowerMatchIndices();
    if (matchIndexes == null) {
      // This member is not the leader, or is just becoming it. Ratis handles both cases.
      return true;
    }
    long committed = division.getRaftLog().getLastCommittedIndex();
    for (long matchIndex : matchIndexes) {
      if (matchIndex > committed) {
        return true;
      }
    }
    return division.getRaftConf().getCurrentPeers().size() == 1;
  }

  /** Reports to the leader that the follower's match index has advanced. */
  public static void onAcknowledged(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    RaftLog log = division.getRaftLog();
    if (Math.min(follower.getMatchIndex(), log.getFlushIndex()) > log.getLastCommittedIndex()
        || leader.isFollowerBootstrapping(follower)) {
      leader.onFollowerSuccessAppendEntries(follower);
    } else {
      // A leadership transfer may be waiting for this follower to catch up.
      ((RaftServerImpl) division).getTransferLeadership().onFollowerAppendEntriesReply(follower);
    }
  }
}
