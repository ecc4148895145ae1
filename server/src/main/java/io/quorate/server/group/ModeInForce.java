package io.quorate.server.group;

import io.quorate.command.ReplicaSet;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationMode;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.consensus.Lineage;
import java.util.Optional;

/**
 * What writes wait for while this node leads. Its configuration decides, unless it was started
 * without a mode, as a replica or as a witness: then it goes on in the mode that the cluster has.
 *
 * @param word consensus, async, semi-sync or sync
 * @param syncQuorum replicas that mode sync waits for
 */
public record ModeInForce(String word, int syncQuorum) {
  /**
   * @param known what the cluster says; empty = nothing yet
   */
  static ModeInForce of(NodeConfig.Replication config, Optional<ReplicaSet> known) {
    boolean decides =
        config.mode() != ReplicationMode.CONSENSUS
            && config.role() != ReplicationRole.REPLICA
            && config.role() != ReplicationRole.WITNESS;
    return known
        .filter(set -> !decides && !set.mode().equals(ReplicationMode.CONSENSUS.word()))
        .map(set -> new ModeInForce(set.mode(), set.syncQuorum()))
        .orElseGet(() -> new ModeInForce(config.mode().word(), config.syncQuorum()));
  }

  /** Where the members elect their leader, the cluster has the mode that its epoch began with. */
  public static ModeInForce elected(NodeConfig.Replication config, GroupSpec epoch) {
    return of(config, Optional.ofNullable(epoch.lineage()).map(Lineage::founding));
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
