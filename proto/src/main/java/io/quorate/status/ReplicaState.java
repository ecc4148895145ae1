package io.quorate.status;

import java.util.Locale;

/** The state of a replica from the leader's point of view. */
public enum ReplicaState {
  CONNECTED,
  SYNCING,
  LAGGING,
  DISCONNECTED,
  HALTED,
  /**
   * No leader has reported the replica's state, or the state is one that only a newer release
   * knows.
   */
  UNKNOWN;

  private final String label = name().toLowerCase(Locale.ROOT);

  /** Parses the {@code replica_state} field of a status message. */
  public static ReplicaState of(String label) {
    for (ReplicaState value : values()) {
      if (value.label.equals(label)) {
        return value;
      }
    }
    return UNKNOWN;
  }

  /** Returns the text that represents this value in status messages. */
  public String label() {
    return label;
  }

  /**
   * Returns whether the replica has a working connection to the leader, however far behind it is.
   * Every count of connected replicas uses this definition.
   */
  public boolean isConnected() {
    return this == CONNECTED || this == SYNCING || this == LAGGING;
  }
}
