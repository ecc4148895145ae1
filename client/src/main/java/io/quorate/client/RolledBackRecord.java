package io.quorate.client;

/** Compares a key or document of a {@link Rollback} with its current state. Immutable. */
public sealed interface RolledBackRecord permits RolledBackKey, RolledBackDocument {
  /** {@return whether a replay writes this record, and if not, why} */
  ReplayStatus status();

  /**
   * {@return the reason why the write was rejected} The string is empty unless the status is {@link
   * ReplayStatus#FAILED}.
   */
  String error();

  /** {@return whether the record has been written or deleted since it was rolled back} */
  default boolean conflict() {
    return status() == ReplayStatus.WRITTEN_SINCE;
  }

  /** {@return whether the cluster's current value equals the rolled-back value} */
  boolean matchesCurrent();
}
