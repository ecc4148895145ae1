package io.quorate.server.raft;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.config.ReplicationSettings;
import java.util.Optional;

/**
 * The replication mode that this node enforces while it is the leader. A mode stored in the
 * metadata of the current epoch overrides every node's configuration
 * (docs/design/primary-replica.md). If none is stored, the leader uses its own configured mode,
 * unless it was configured as a replica, as a witness or without a mode.
 *
 * @param name the name of the mode: consensus, async, semi-sync or sync
 * @param syncQuorum the number of replicas that a write waits for in sync mode
 */
public record EffectiveReplicationMode(String name, int syncQuorum) {
  /**
   * Determines the replication mode to enforce from this node's configuration and the cluster's
   * state.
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
        .orElseGet(
            () ->
                new EffectiveReplicationMode(
                    config.get(ReplicationSettings.MODE).configName(),
                    config.get(ReplicationSettings.SYNC_QUORUM)));
  }

  /**
   * Returns the replication mode of a cluster that elects its leader. Such a cluster keeps the mode
   * that was chosen at the start of the current epoch.
   */
  public static EffectiveReplicationMode elected(NodeConfig config, GroupSpec epoch) {
    return of(config, epoch, Optional.ofNullable(epoch.history()).map(EpochHistory::initialSet));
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
