package io.quorate.server.raft;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ReplicationModeStatus;
import java.util.Optional;

/**
 * The replication mode in effect on this node: which members commit a write, when it is
 * acknowledged, and why it is rejected. {@link CommitPolicySelector} derives the policy. It can
 * change while the group is running, so callers get it from {@link Consensus#commitPolicy} for each
 * decision.
 *
 * <p>In every mode, a write takes the same path. Ratis commits its log entry, {@code
 * HighWatermarkGate} lets the state machine apply it, {@code Proposer} completes it with the
 * result, and {@code WriteConcernWaiter} waits for any further members that the client asked for.
 * The modes differ in where the write waits:
 *
 * <ul>
 *   <li>{@link MajorityCommitPolicy} (consensus): in Ratis, for a majority of the voters.
 *   <li>{@link PrimaryCommitPolicy} (async, semi-sync, sync): Ratis commits after the primary's own
 *       fsync, and the write waits in {@code HighWatermarkGate} for the {@link #writeQuorum}.
 *   <li>{@link AutoFailoverCommitPolicy}: in Ratis, for a majority. In sync mode, it then waits in
 *       {@code HighWatermarkGate} for the {@link #syncQuorum}. In async mode, the puts that {@code
 *       EarlyAckPolicy} selects are acknowledged after the leader's fsync, before they commit.
 * </ul>
 *
 * <p>The default methods describe consensus mode. Implementations are thread-safe and never block.
 */
public sealed interface CommitPolicy
    permits MajorityCommitPolicy, PrimaryCommitPolicy, AutoFailoverCommitPolicy {
  /**
   * Returns whether the cluster has an appointed primary rather than an elected leader. The primary
   * itself returns true even before its appointment has been written to the Raft log.
   */
  default boolean hasPrimary() {
    return false;
  }

  /**
   * Returns whether an appointed primary is recorded in the Raft log or in the epoch's metadata, so
   * that the other members know about it.
   */
  default boolean hasRecordedPrimary() {
    return false;
  }

  /**
   * Returns how many members of the in-sync set, including the primary, must store an entry before
   * the entry is applied. Returns 0 if the cluster has no in-sync set.
   */
  default int writeQuorum() {
    return 0;
  }

  /** Returns whether a majority of the voters, rather than an in-sync set, commits an entry. */
  default boolean commitsByMajority() {
    return writeQuorum() == 0;
  }

  /**
   * Returns the additional quorum that a write must reach in sync mode with automatic failover, on
   * top of the Raft majority.
   */
  default SyncQuorum syncQuorum() {
    return SyncQuorum.NONE;
  }

  /** Returns the write concern of a request that specifies none. */
  default Concern defaultConcern() {
    return Concern.getDefaultInstance();
  }

  /**
   * Returns whether the leader acknowledges unconditional puts after its own fsync, before they
   * commit. This is the case in async mode with automatic failover.
   */
  default boolean acknowledgesEarly() {
    return false;
  }

  /**
   * Returns whether other members forward client writes to the leader, rather than rejecting them
   * with its address.
   */
  default boolean forwardsWrites() {
    return true;
  }

  /**
   * Returns the reason why the primary currently cannot commit any log entry, not even a membership
   * change. Returns empty if the primary can commit, or if the cluster elects its leader instead of
   * having a primary.
   */
  default Optional<String> primaryBlockedReason() {
    return Optional.empty();
  }

  /**
   * Returns why a client's write could not reach its quorum now, or empty if it could. The result
   * is meaningful only on the leader.
   */
  default Optional<String> writeRejectionReason() {
    return primaryBlockedReason();
  }

  /**
   * Returns the replication mode for this node's status. Returns empty in consensus mode, and on a
   * replica that does not know the in-sync set yet.
   */
  default Optional<ReplicationModeStatus> status() {
    return Optional.empty();
  }
}
