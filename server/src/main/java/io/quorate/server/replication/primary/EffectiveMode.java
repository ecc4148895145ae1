package io.quorate.server.replication.primary;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.Optional;

/**
 * The replication mode that this node enforces while it leads. No configuration overrides a mode
 * that the epoch records (design 038). In other epochs the leader's configuration decides, unless
 * the node was started as a replica, as a witness or without a mode.
 *
 * @param word consensus, async, semi-sync or sync
 * @param syncQuorum replicas that mode sync waits for
 */
public record EffectiveMode(String word, int syncQuorum) {
  /**
   * @param known what the cluster says; empty = nothing yet
   */
  static EffectiveMode of(
      NodeConfig.Replication config, GroupSpec epoch, Optional<ReplicaSet> known) {
    boolean decides =
        !epoch.recordsMode()
            && config.mode() != ReplicationMode.CONSENSUS
            && config.role() != ReplicationRole.REPLICA
            && config.role() != ReplicationRole.WITNESS;
    return known
        .filter(set -> !decides && !set.mode().equals(ReplicationMode.CONSENSUS.word()))
        .map(set -> new EffectiveMode(set.mode(), set.syncQuorum()))
        .orElseGet(() -> new EffectiveMode(config.mode().word(), config.syncQuorum()));
  }

  /** Where the members elect their leader, the cluster has the mode that its epoch began with. */
  public static EffectiveMode elected(NodeConfig.Replication config, GroupSpec epoch) {
    return of(config, epoch, Optional.ofNullable(epoch.lineage()).map(EpochHistory::founding));
  }

  boolean isConsensus() {
    return word.equals(ReplicationMode.CONSENSUS.word());
  }

  boolean isAsync() {
    return word.equals(ReplicationMode.ASYNC.word());
  }

  boolean isSync() {
    return word.equals(ReplicationMode.SYNC.word());
  }

  /** The leader included. */
  int members() {
    return ReplicaSet.wanted(word, syncQuorum, 1);
  }
}
