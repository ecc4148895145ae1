package io.quorate.server.raft;

import io.quorate.server.config.NodeConfig;

/**
 * Selects the {@link CommitPolicy} for the replication mode that is in effect. The mode is taken
 * from the Raft log, the current epoch's metadata or this node's configuration, in that order of
 * precedence. The policy objects are created once and reused, because the selection runs for every
 * write. Thread-safe; never blocks.
 */
public final class CommitPolicySelector {
  private final PrimaryCommitPolicy primary;
  private final AutoFailoverCommitPolicy autoFailover;
  private final boolean hasAutoFailover;
  private final boolean configuredWithPrimary;

  public CommitPolicySelector(
      Replicator replicator, NodeConfig config, AutoFailoverCommitPolicy.Peers peers) {
    EffectiveReplicationMode mode = EffectiveReplicationMode.elected(replicator.origin());
    this.primary = new PrimaryCommitPolicy(replicator, config);
    this.autoFailover = new AutoFailoverCommitPolicy(replicator, mode, peers);
    this.hasAutoFailover = !mode.isConsensus();
    this.configuredWithPrimary = config.hasPrimary();
  }

  public CommitPolicy get() {
    if (primary.hasRecordedPrimary()) {
      return primary;
    }
    if (hasAutoFailover) {
      return autoFailover;
    }
    // The log entry that names the primary is written only once all members run a version that
    // supports it. Until then, this node's configuration determines the policy.
    return configuredWithPrimary && primary.isLocalPrimary()
        ? primary
        : MajorityCommitPolicy.INSTANCE;
  }
}
