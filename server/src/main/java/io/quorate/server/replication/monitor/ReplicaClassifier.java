package io.quorate.server.replication.monitor;

import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.config.NodeConfig;
import java.time.Duration;

/**
 * What a replica is called, and whether clients are to read from it: by how old its state may be.
 */
public record ReplicaClassifier(Duration laggingAfter, Duration maxLag, Duration replicaTimeout) {
  static final String CONNECTED = "connected";
  static final String SYNCING = "syncing";
  static final String LAGGING = "lagging";
  static final String DISCONNECTED = "disconnected";

  public static ReplicaClassifier of(NodeConfig.Replication config) {
    return new ReplicaClassifier(config.laggingAfter(), config.maxLag(), config.replicaTimeout());
  }

  /**
   * Sets the state, and whether it serves reads.
   *
   * @param lag for which it has lacked a committed entry, at least
   * @param silence since it and the leader last heard of each other; zero = no longer than usual
   * @param syncing whether it is being given a whole state
   */
  void judge(ReplicaStatus.Builder replica, Duration lag, Duration silence, boolean syncing) {
    Duration age = lag.compareTo(silence) > 0 ? lag : silence;
    replica
        .setReplicaState(state(age, silence, syncing))
        .setServesReads(!syncing && age.compareTo(maxLag) <= 0);
  }

  private String state(Duration age, Duration silence, boolean syncing) {
    if (silence.compareTo(replicaTimeout) > 0) {
      return DISCONNECTED;
    }
    if (syncing) {
      return SYNCING;
    }
    return age.compareTo(laggingAfter) > 0 ? LAGGING : CONNECTED;
  }
}
