package io.quorate.client;

/** A key or document of a {@link Rollback}, compared with the current state. Immutable. */
public sealed interface RolledBackRecord permits RolledBackKey, RolledBackDocument {
  /** Returns whether replay writes this record, and if not, why. */
  ReplayStatus status();

  /** Returns why the write was rejected; empty unless the status is {@code FAILED}. */
  String error();

  /** Returns whether the record has been written or deleted since it was rolled back. */
  default boolean conflict() {
    return status() == ReplayStatus.WRITTEN_SINCE;
  }

  /** Returns whether the cluster has the lost value. */
  boolean isAsLost();
}
