package org.apache.ratis.server.impl;

import java.io.IOException;
import java.util.Arrays;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.util.ServerStringUtils;

/**
 * Detects and repairs the effects of a failed write to the file that stores a member's term and
 * vote. After such a failure, Ratis 3.3.1 keeps a term that exists only in memory, and the member
 * remains a candidate permanently although its election has been aborted. This class is in Ratis'
 * package because neither condition is publicly visible.
 *
 * <p>Tested by {@code UnwrittenVoteTest}.
 */
public final class VoteFile {
  private VoteFile() {}

  /** Returns whether the persisted term equals the member's in-memory term. */
  public static boolean isCurrent(RaftServer.Division division) {
    try {
      return division.getRaftStorage().getMetadataFile().getMetadata().getTerm()
          == division.getInfo().getCurrentTerm();
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether the member is a candidate with no election in progress. */
  public static boolean isStuckCandidate(RaftServer.Division division) {
    return division.getInfo().isCandidate() && !hasElection(division);
  }

  /**
   * Persists the term and vote if the file is out of date. A stuck candidate then becomes a
   * follower and starts a new election after its timeout. Does nothing while an election is in
   * progress.
   *
   * @throws IOException if the file still cannot be written, in which case nothing has changed
   */
  public static void repair(RaftServer.Division division) throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    // Lock the Raft member to exclude concurrent changes. Outside an election, Ratis holds this
    // lock for every change of term, vote or role.
    synchronized (server) {
      if (hasElection(server)) {
        return;
      }
      server.getState().persistMetadata();
      if (server.getInfo().isCandidate()) {
        var _ =
            server.changeToFollowerAndPersistMetadata(
                server.getState().getCurrentTerm(), false, "the last election failed");
      }
    }
  }

  /**
   * Returns whether the member's election thread is alive. The election's helper threads are
   * excluded; their names add a suffix to that thread's name.
   */
  private static boolean hasElection(RaftServer.Division division) {
    String name =
        ServerStringUtils.generateUnifiedName(division.getMemberId(), LeaderElection.class);
    ThreadGroup group = division.getThreadGroup();
    Thread[] threads = new Thread[group.activeCount() + 16];
    int count = group.enumerate(threads, false);
    return Arrays.stream(threads, 0, count)
        .map(Thread::getName)
        .anyMatch(threadName ->
            threadName.startsWith(name) && threadName.indexOf('-', name.length()) < 0);
  }
}
