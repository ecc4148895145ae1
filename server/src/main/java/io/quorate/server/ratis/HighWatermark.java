package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.server.RaftServer;

/**
 * Computes the high watermark, the index up to which entries may be applied. It is lower than
 * Ratis' commit index on a leader whose writes must reach additional replicas (see {@link
 * HighWatermarkGate}), and equal to it on all other nodes. Thread-safe.
 */
final class HighWatermark {
  private final LocalRaftMember division;
  private final HighWatermarkGate gate;

  /**
   * The last log index when this node became leader. It covers every write that a primary may have
   * acknowledged before a restart.
   */
  private volatile long lastIndexAtElection = -1;

  HighWatermark(LocalRaftMember division, HighWatermarkGate gate) {
    this.division = division;
    this.gate = gate;
  }

  /**
   * Records the last log index at the moment when Ratis reports that this node is ready to act as
   * leader.
   */
  void onLeaderReady() {
    lastIndexAtElection = division.lastIndex();
  }

  /**
   * Returns an upper bound on the log index of any write that was reported to a client as
   * committed.
   */
  long commitIndex() {
    return delaysCommit()
        ? Math.max(cappedCommitIndex(), lastIndexAtElection)
        : cappedCommitIndex();
  }

  /** Returns the high watermark, or -1 if the local Raft member is stopped. */
  long cappedCommitIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : cappedCommitIndex(current.getRaftLog().getLastCommittedIndex());
  }

  /** Returns the index up to which other members may apply entries, given the Raft commit index. */
  long cappedCommitIndex(long committed) {
    return delaysCommit() ? Math.min(committed, gate.lastAppliedIndex()) : committed;
  }

  /**
   * Returns whether entries that Ratis has committed must still wait for a write quorum or sync
   * quorum before this node applies them.
   */
  boolean delaysCommit() {
    if (!gate.hasSyncQuorum()) {
      return isPrimary();
    }
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isLeader();
  }

  /**
   * Returns whether this node is the primary. Until the in-sync set is known, a sole voter is
   * assumed to be a primary.
   */
  private boolean isPrimary() {
    GroupSpec spec = division.origin();
    String self = division.self();
    if (spec.isElected()) {
      return false;
    }
    EpochHistory history = spec.history();
    // Prefer the primary that the last promotion recorded, because the state machine may not have
    // applied that promotion yet.
    if (history != null) {
      return history.initialSet().primary().equals(self);
    }
    Optional<ReplicaSet> known = gate.replicas();
    return known.isPresent()
        ? known.get().primary().equals(self)
        : Set.of(self).containsAll(division.membership().voters());
  }
}
