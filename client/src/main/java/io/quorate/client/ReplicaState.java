package io.quorate.client;

/** What the primary makes of a replica. */
public enum ReplicaState {
  /** It has all that was written a moment ago. */
  CONNECTED,
  /** It receives a checkpoint, or has not caught up since it joined. */
  SYNCING,
  /** It is further behind than {@code replication.lagging_after}. */
  LAGGING,
  /**
   * Its connection is broken, or has been open but silent for longer than {@code
   * replication.replica_timeout}.
   */
  DISCONNECTED,
  /** There is no primary that could say, or it says what this client does not know. */
  UNKNOWN;

  /** Returns the state that {@link NodeStatus#replicaState} names, or {@link #UNKNOWN}. */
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
   * Returns whether the replica has a working connection to the primary, however far behind it is.
   * Every count of connected replicas uses this definition.
   */
  public boolean isConnected() {
    return this == CONNECTED || this == SYNCING || this == LAGGING;
  }
}
