package io.quorate.client;

/** Classifies a replica from the primary's point of view. */
public enum ReplicaState {
  /** The replica is connected and up to date, except for the most recent writes. */
  CONNECTED,
  /** The replica is receiving a checkpoint, or has not caught up since it joined. */
  SYNCING,
  /** The replica lags by more than {@code replication.lag_threshold}. */
  LAGGING,
  /**
   * The replica's connection is broken, or the replica has been unresponsive for longer than {@code
   * replication.replica_timeout}.
   */
  DISCONNECTED,
  /** No primary has reported a state, or this client does not recognize the reported state. */
  UNKNOWN;

  /**
   * Returns the state with the given name.
   *
   * @param name a value of {@link NodeStatus#replicaState}
   * @return the state, or {@link #UNKNOWN} if the name is not recognized
   */
  public static ReplicaState of(String name) {
    return switch (name) {
      case "connected" -> CONNECTED;
      case "syncing" -> SYNCING;
      case "lagging" -> LAGGING;
      case "disconnected" -> DISCONNECTED;
      default -> UNKNOWN;
    };
  }

  /**
   * {@return whether the replica has a working connection to the primary, however far behind it is}
   * Every count of connected replicas uses this definition.
   */
  public boolean isConnected() {
    return this == CONNECTED || this == SYNCING || this == LAGGING;
  }
}
