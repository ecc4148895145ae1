package io.quorate.lease;

/**
 * The status of a lease, as returned by a read.
 *
 * @param remainingMs the time until the lease expires, measured from the reader's cluster time; 0
 *     if it has expired or was revoked
 * @param keys the number of keys attached to the lease
 * @param ending whether the lease was revoked or has expired and its keys are being deleted
 * @param owner the user who was granted the lease, or an empty string if it has no owner
 */
public record LeaseInfo(
    long leaseId, long ttlMs, long remainingMs, long keys, boolean ending, String owner) {}
