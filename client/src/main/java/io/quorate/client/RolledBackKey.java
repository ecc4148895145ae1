package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Holds the rolled-back value of a key in a {@link Rollback}, together with its current value.
 * Immutable.
 *
 * @param rolledBack the last rolled-back value; empty if the rolled-back write was a delete
 * @param current the key's current value in the cluster; empty if the key does not exist
 * @param leaseId the ID of the lease that the key was attached to, if any
 * @param ttl the time to live that the key had left, which a replay starts again
 * @param status whether a replay restores the key, or the reason why it is skipped
 * @param error the reason why the cluster rejected the replayed write; empty unless the status is
 *     {@link ReplayStatus#FAILED}
 */
public record RolledBackKey(
    Bytes key,
    Optional<Bytes> rolledBack,
    Optional<Bytes> current,
    OptionalLong leaseId,
    Optional<Duration> ttl,
    ReplayStatus status,
    String error)
    implements RolledBackRecord {
  @Override
  public boolean matchesCurrent() {
    return rolledBack.equals(current);
  }
}
