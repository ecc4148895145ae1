package io.quorate.client;

import java.util.Optional;

/**
 * A key of a {@link Rollback}.
 *
 * @param lost as its node had it last; empty = it was deleted there
 * @param now as the cluster has it; empty = it is absent
 * @param leaseId the lease that it was bound to; 0 = none
 */
public record RolledBackKey(
    Bytes key,
    Optional<Bytes> lost,
    Optional<Bytes> now,
    long leaseId,
    ReplayStatus status,
    String error)
    implements RolledBackRecord {
  @Override
  public boolean isAsLost() {
    return lost.equals(now);
  }
}
