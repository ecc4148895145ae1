package io.quorate.bench.turns;

import io.quorate.harness.load.OperationKind;

/** The type of operation that a benchmark case performs. */
public enum OperationType {
  PUT,
  /** A linearizable read from the node that the store uses by default. */
  GET,
  /**
   * A lease read from the leader, which is linearizable except around leader changes and process
   * pauses.
   */
  GET_LEASE,
  /** A linearizable read from a follower. */
  GET_FOLLOWER,
  /** A possibly stale read of a follower's local state. */
  GET_EVENTUAL;

  OperationKind kind() {
    return this == PUT ? OperationKind.PUT : OperationKind.GET;
  }
}
