package io.quorate.bench.measurement;

import io.quorate.harness.load.OperationKind;

/** The type of operation that a benchmark case performs. */
public enum OperationType {
  PUT,
  /** A linearizable read, sent to whichever node the store's client chooses by default. */
  GET,
  /**
   * A read that the leader serves locally under its leader lease. Such a read is linearizable,
   * except around leader changes and process pauses.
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
