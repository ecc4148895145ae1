package io.quorate.server.raft.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.server.RaftServer;

/**
 * Corrects the commit index of Ratis on a leader whose writes also wait in the {@link
 * HighWatermarkGate}. On all other nodes, the Raft commit index is the high watermark. Thread-safe.
 */
final class HighWatermark {
  private final RatisGroup group;
  private final HighWatermarkGate watermarkGate;

  /**
   * The last log index when this node became leader. It covers every write that a primary may have
   * acknowledged before a restart.
   */
  private volatile long lastIndexAtElection = -1;

  HighWatermark(RatisGroup group, HighWatermarkGate watermarkGate) {
    this.group = group;
    this.watermarkGate = watermarkGate;
  }

  /** Records the end of the log when Ratis reports this leader ready. */
  void onLeaderReady() {
    lastIndexAtElection = group.log().lastIndex();
  }

  /** Returns an upper bound on the index of any write that was acknowledged as committed. */
  long commitIndex() {
    return delaysCommit()
        ? Math.max(group.log().commitIndex(), lastIndexAtElection)
        : group.log().commitIndex();
  }

  /** Returns the index up to which other members may apply entries, given the Raft commit index. */
  long cappedCommitIndex(long committed) {
    return delaysCommit() ? Math.min(committed, watermarkGate.lastAppliedIndex()) : committed;
  }

  /**
   * Returns whether a commit by Ratis is not enough, because this node also waits for a write
   * quorum or sync quorum.
   */
  boolean delaysCommit() {
    if (!watermarkGate.hasSyncQuorum()) {
      return isPrimary();
    }
    RaftServer.Division current = group.currentDivision();
    return current != null && current.getInfo().isLeader();
  }

  /**
   * Returns whether this node is the primary. Until the in-sync set is known, a sole voter is
   * assumed to be a primary.
   */
  private boolean isPrimary() {
    GroupSpec spec = group.origin();
    String self = group.self();
    if (spec.isElected()) {
      return false;
    }
    EpochHistory history = spec.lineage();
    if (history != null) { // the state machine may be in an older epoch
      return history.founding().primary().equals(self);
    }
    Optional<ReplicaSet> known = watermarkGate.replicas();
    return known.isPresent()
        ? known.get().primary().equals(self)
        : Set.of(self).containsAll(group.membership().voters());
  }
}
