package io.quorate.client;

/**
 * Holds the rolled-back state of a key or document in a {@link Rollback}, together with its current
 * state. Immutable.
 */
public sealed interface RolledBackRecord permits RolledBackKey, RolledBackDocument {
  /**
   * {@return a status that says whether {@link Replication#replay(Rollback)} restores this record,
   * or why it skips the record}
   */
  ReplayStatus status();

  /**
   * {@return the reason why the cluster rejected the attempt to restore this record} The string is
   * empty unless the status is {@link ReplayStatus#FAILED}.
   */
  String error();

  /** {@return whether the record has been written or deleted since it was rolled back} */
  default boolean conflict() {
    return status() == ReplayStatus.SUPERSEDED;
  }

  /** {@return whether the cluster's current value equals the rolled-back value} */
  boolean matchesCurrent();
}
