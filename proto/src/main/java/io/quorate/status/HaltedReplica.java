package io.quorate.status;

import io.quorate.proto.v1.ReplicaStatus;

/** Describes a halted replica. Its lag is unknown, because it must replace its data to continue. */
public final class HaltedReplica {
  private HaltedReplica() {}

  /** Returns the given measurements, corrected for a replica that has halted. */
  public static ReplicaStatus of(ReplicaStatus replica) {
    return replica.toBuilder()
        .setReplicaState(ReplicaState.HALTED.label())
        .setServesReads(false)
        .setLagMs(-1)
        .setCatchUpMs(-1)
        .clearLagEntries()
        .clearLagOperations()
        .clearLagBytes()
        .build();
  }
}
