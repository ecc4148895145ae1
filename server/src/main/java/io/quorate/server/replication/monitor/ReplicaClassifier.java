package io.quorate.server.replication.monitor;

import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.status.ReplicaState;
import java.time.Duration;

/**
 * Classifies a replica as connected, syncing, lagging or disconnected, and decides whether clients
 * should read from it, based on how stale its data may be.
 */
public record ReplicaClassifier(Duration laggingAfter, Duration maxLag, Duration replicaTimeout) {
  public static ReplicaClassifier of(NodeConfig config) {
    return new ReplicaClassifier(
        config.get(ReplicationSettings.LAG_THRESHOLD),
        config.get(ReplicationSettings.MAX_LAG),
        config.get(ReplicationSettings.REPLICA_TIMEOUT));
  }

  /**
   * Sets the replica's state and whether it serves reads.
   *
   * @param lag a lower bound on how long the replica has been missing a committed entry
   * @param sinceContact the time since the last contact between the replica and the leader, or zero
   *     if that time is within the normal range
   * @param syncing whether the replica is receiving a full sync
   */
  void classify(
      ReplicaStatus.Builder replica, Duration lag, Duration sinceContact, boolean syncing) {
    Duration staleness = lag.compareTo(sinceContact) > 0 ? lag : sinceContact;
    replica
        .setReplicaState(state(staleness, sinceContact, syncing).label())
        .setServesReads(!syncing && staleness.compareTo(maxLag) <= 0);
  }

  private ReplicaState state(Duration staleness, Duration sinceContact, boolean syncing) {
    if (sinceContact.compareTo(replicaTimeout) > 0) {
      return ReplicaState.DISCONNECTED;
    }
    if (syncing) {
      return ReplicaState.SYNCING;
    }
    return staleness.compareTo(laggingAfter) > 0 ? ReplicaState.LAGGING : ReplicaState.CONNECTED;
  }
}
