package io.quorate.client;

/**
 * Describes the holder of a lock, or the leader of an election. Immutable.
 *
 * @param value the value that the leader proclaimed; empty for a plain lock
 * @param fencingToken the holder's {@linkplain DistributedLock#fencingToken fencing token}
 * @param leaseId the ID of the holder's lease; revoking it releases the lock
 */
public record LockHolder(String value, long fencingToken, long leaseId) {}
