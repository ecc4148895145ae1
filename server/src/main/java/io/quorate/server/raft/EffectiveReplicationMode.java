package io.quorate.server.raft;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.config.ReplicationSettings;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The replication mode that this node enforces while it is the leader. It is stored in the metadata
 * of the current epoch, and overrides every node's configuration
 * (docs/development/design/primary-replica.md). Only the appointed primary of a first epoch uses
 * its own configured mode, unless it was configured as a replica, as a witness or without a mode.
 *
 * @param name the name of the mode: consensus, async, semi-sync or sync
 * @param syncQuorum the number of replicas that a write waits for in sync mode
 */
public record EffectiveReplicationMode(String name, int syncQuorum) {
  private static final EffectiveReplicationMode CONSENSUS =
      new EffectiveReplicationMode(ReplicationMode.CONSENSUS.configName(), 1);

  /**
   * Determines the replication mode of an appointed primary from this node's configuration and the
   * cluster's state.
   *
   * @param recorded the in-sync set that the cluster has recorded, or empty if there is none yet
   */
  static EffectiveReplicationMode of(
      NodeConfig config, GroupSpec epoch, Optional<ReplicaSet> recorded) {
    boolean configDecides =
        !epoch.recordsMode()
            && config.get(ReplicationSettings.MODE) != ReplicationMode.CONSENSUS
            && config.get(ReplicationSettings.ROLE) != ReplicationRole.REPLICA
            && config.get(ReplicationSettings.ROLE) != ReplicationRole.WITNESS;
    return recorded
        .filter(set -> !configDecides && !set.mode().equals(ReplicationMode.CONSENSUS.configName()))
        .map(set -> new EffectiveReplicationMode(set.mode(), set.syncQuorum()))
        .orElseGet(() -> configured(config));
  }

  private static EffectiveReplicationMode configured(NodeConfig config) {
    return new EffectiveReplicationMode(
        config.get(ReplicationSettings.MODE).configName(),
        config.get(ReplicationSettings.SYNC_QUORUM));
  }

  /**
   * Returns the {@link GroupSpec#initialMode} of a cluster that a node with this configuration
   * creates.
   */
  public static @Nullable EffectiveReplicationMode initial(NodeConfig config) {
    EffectiveReplicationMode mode = configured(config);
    return config.get(ReplicationSettings.AUTO_FAILOVER) && !mode.isConsensus() ? mode : null;
  }

  /**
   * Returns the replication mode of a cluster that elects its leader. The mode is chosen at the
   * start of the epoch, so that it is the same under every leader.
   */
  public static EffectiveReplicationMode elected(GroupSpec epoch) {
    EpochHistory history = epoch.history();
    if (history != null) {
      return new EffectiveReplicationMode(
          history.initialSet().mode(), history.initialSet().syncQuorum());
    }
    EffectiveReplicationMode initial = epoch.initialMode();
    return initial == null ? CONSENSUS : initial;
  }

  boolean isConsensus() {
    return name.equals(ReplicationMode.CONSENSUS.configName());
  }

  boolean isAsync() {
    return name.equals(ReplicationMode.ASYNC.configName());
  }

  boolean isSync() {
    return name.equals(ReplicationMode.SYNC.configName());
  }

  /** Returns the size of the write quorum, including the leader. */
  public int members() {
    return ReplicaSet.desiredQuorum(name, syncQuorum, 1);
  }
}
