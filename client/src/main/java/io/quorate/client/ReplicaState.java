package io.quorate.client;

import java.util.Locale;

/** The state of a replica from the primary's point of view. */
public enum ReplicaState {
  /** The replica is connected and up to date, except for the most recent writes. */
  CONNECTED,
  /**
   * The replica is receiving a snapshot of the primary's data, or has not caught up since it
   * joined.
   */
  SYNCING,
  /** The replica is connected, but lags by more than the configured threshold. */
  LAGGING,
  /**
   * The replica's connection is broken, or the replica has been unresponsive for longer than {@code
   * replication.replica_timeout}.
   */
  DISCONNECTED,
  /** The replica has stopped replicating and serving until it is repaired. Its lag is unknown. */
  HALTED,
  /** No primary has reported a state, or this client does not recognize the reported state. */
  UNKNOWN;

  /** {@return the lowercase name that the command line and JSON output use} */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
