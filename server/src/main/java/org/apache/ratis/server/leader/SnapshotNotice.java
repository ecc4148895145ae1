package org.apache.ratis.server.leader;

import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Builds the InstallSnapshot notification that a leader sends to a member that needs a snapshot.
 * Ratis 3.3.1 builds this request under the server lock and reads the term only then, which causes
 * two problems. First, a leader that is deposed while waiting for the lock sends the request with
 * the new term, and a learner then follows the wrong leader until the next election. Second, a
 * leader that steps down holds the lock while it waits five seconds for the replication thread,
 * which is blocked on that lock. This class is in Ratis' package because the request builder is not
 * public.
 *
 * <p>Tested by {@code PurgedLogIT}.
 */
public final class SnapshotNotice {
  private SnapshotNotice() {}

  /**
   * Builds the InstallSnapshot notification without taking the local Raft member's lock.
   *
   * @param term the term in which this node was elected leader
   * @param first the position of the first entry in the leader's log
   */
  public static InstallSnapshotRequestProto of(
      RaftServer.Division leader, RaftPeerId member, long term, TermIndex first) {
    var request = LeaderProtoUtils.toInstallSnapshotRequestProto(leader, member, first).toBuilder();

    return request.setLeaderTerm(term).build();
  }
}
