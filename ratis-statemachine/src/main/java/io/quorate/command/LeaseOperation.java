package io.quorate.command;

/** A client operation on leases. */
public sealed interface LeaseOperation extends Command.Operation {
  /**
   * Grants a lease. If {@code leaseId} is 0, the ID is derived from the command's log position and
   * is unique only within this log.
   */
  record Grant(long leaseId, long ttlMs) implements LeaseOperation {
    public Grant {
      if (leaseId < 0) {
        throw new InvalidCommandException("lease ID must be positive; found " + leaseId);
      }
      if (ttlMs < Limits.LEASE_TTL_MIN_MS || ttlMs > Limits.LEASE_TTL_MAX_MS) {
        throw new InvalidCommandException(
            "lease TTL must be "
                + Limits.LEASE_TTL_MIN_MS
                + " to "
                + Limits.LEASE_TTL_MAX_MS
                + " ms; found "
                + ttlMs);
      }
    }
  }

  record KeepAlive(long leaseId) implements LeaseOperation {}

  /**
   * Revokes a lease and deletes its keys. The revocation itself deletes at most {@link
   * Limits#KEYS_PER_CHUNK} keys; later {@code ExpireLeases} commands delete the rest.
   */
  record Revoke(long leaseId) implements LeaseOperation {}
}
