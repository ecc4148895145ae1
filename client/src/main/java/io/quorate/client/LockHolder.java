package io.quorate.client;

/** Describes the holder of a lock, or the leader of an election. Immutable. */
public interface LockHolder {
  /** Returns the value that the leader proclaimed; empty for a plain lock. */
  String value();

  /** Returns the holder's {@linkplain DistributedLock#fencingToken fencing token}. */
  long fencingToken();

  /** Returns the ID of the holder's lease; revoking it releases the lock. */
  long leaseId();
}
