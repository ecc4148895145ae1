package io.quorate.server.raft;

import io.quorate.server.config.NodeConfig;
import java.util.function.Supplier;

/**
 * Derives the {@link CommitPolicy} of a group from its log, its epoch and this node's
 * configuration, in that order of precedence. The policies are created once, because one is
 * selected for every write. Thread-safe; never blocks.
 */
public final class CommitPolicySelector implements Supplier<CommitPolicy> {
  private final PrimaryCommit primary;
  private final AutoFailoverCommit autoFailover;
  private final boolean hasAutoFailover;
  private final boolean configuredWithPrimary;

  public CommitPolicySelector(
      Replicator replicator, NodeConfig.Replication config, AutoFailoverCommit.Peers peers) {
    GroupSpec epoch = replicator.origin();
    EffectiveMode mode = EffectiveMode.elected(config, epoch);
    this.primary = new PrimaryCommit(replicator, config);
    this.autoFailover = new AutoFailoverCommit(replicator, mode, peers);
    this.hasAutoFailover = (config.autoFailover() || epoch.isElected()) && !mode.isConsensus();
    this.configuredWithPrimary = config.hasPrimary();
  }

  @Override
  public CommitPolicy get() {
    if (primary.hasRecordedPrimary()) {
      return primary;
    }
    if (hasAutoFailover) {
      return autoFailover;
    }
    // A new primary is recorded in the log only once all members support that entry type. Until
    // then, this node's configuration determines the policy.
    return configuredWithPrimary && primary.isLocalPrimary() ? primary : MajorityCommit.INSTANCE;
  }
}
