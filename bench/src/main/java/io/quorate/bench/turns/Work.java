package io.quorate.bench.turns;

import io.quorate.harness.load.OperationKind;

/** What a row asks of a store. */
public enum Work {
  PUT,
  /** Linearizable, from whoever serves that by itself. */
  GET,
  /** From the leader by its lease: linearizable but for changes of leader and pauses. */
  GET_LEASE,
  /** Linearizable, from a follower. */
  GET_FOLLOWER,
  /** Whatever a follower has. */
  GET_EVENTUAL;

  OperationKind kind() {
    return this == PUT ? OperationKind.PUT : OperationKind.GET;
  }
}
