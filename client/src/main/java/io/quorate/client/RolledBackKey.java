package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Holds the rolled-back value of a key in a {@link Rollback}, together with its current value.
 * Immutable.
 */
public non-sealed interface RolledBackKey extends RolledBackRecord {
  /** Returns the key. */
  Bytes key();

  /** Returns the last rolled-back value; empty if the rolled-back write was a delete. */
  Optional<Bytes> rolledBack();

  /** Returns the key's current value in the cluster; empty if the key does not exist. */
  Optional<Bytes> current();

  /** Returns the ID of the lease that the key was attached to, if any. */
  OptionalLong leaseId();

  /** Returns the time to live that the key had left, which a replay starts again. */
  Optional<Duration> ttl();

  @Override
  default boolean matchesCurrent() {
    return rolledBack().equals(current());
  }
}
