package io.quorate.lease;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The stored metadata of a lease.
 *
 * @param expiresMs the cluster time at which the lease expires, which is also its key in the expiry
 *     index
 * @param state whether the lease is active, or why its keys are being deleted
 * @param lockKeys how many of the attached keys hold or wait for a lock
 * @param owner the user who was granted the lease, or an empty string if it has no owner
 */
record Lease(
    long id, long ttlMs, long expiresMs, State state, long keys, long lockKeys, String owner) {
  private static final int FIXED_BYTES = 33;

  /** The stage of a lease's life. Only an active lease can be renewed. */
  enum State {
    ACTIVE(0),
    /** The lease has expired, or was revoked before the log had revisions. */
    EXPIRED(1),
    REVOKED(2);

    private final byte stored;

    State(int stored) {
      this.stored = (byte) stored;
    }

    static State of(byte stored) {
      return stored == ACTIVE.stored ? ACTIVE : stored == REVOKED.stored ? REVOKED : EXPIRED;
    }
  }

  static @Nullable Lease read(StateReader state, long id) {
    Bytes stored = state.get(ColumnFamily.LEASE, Keyspace.leaseHeader(id));
    return stored == null ? null : decode(id, stored);
  }

  static Lease decode(long id, Bytes stored) {
    ByteBuffer buffer = ByteBuffer.wrap(stored.array());
    return new Lease(
        id,
        buffer.getLong(),
        buffer.getLong(),
        State.of(buffer.get()),
        buffer.getLong(),
        buffer.getLong(),
        stored.from(FIXED_BYTES).utf8());
  }

  Bytes encode() {
    Bytes name = Bytes.utf8(owner);
    return Bytes.wrap(
        ByteBuffer.allocate(FIXED_BYTES + name.size())
            .putLong(ttlMs)
            .putLong(expiresMs)
            .put(state.stored)
            .putLong(keys)
            .putLong(lockKeys)
            .put(name.array())
            .array());
  }

  /** Returns whether the lease was revoked or has expired, and its keys are being deleted. */
  boolean ending() {
    return state != State.ACTIVE;
  }

  boolean aliveAt(long timeMs) {
    return !ending() && expiresMs > timeMs;
  }

  Lease withExpiry(long newExpiresMs) {
    return new Lease(id, ttlMs, newExpiresMs, state, keys, lockKeys, owner);
  }

  /** Returns the lease after a key was attached (change 1) or detached (change -1). */
  Lease withKey(Bytes key, int change) {
    long newLockKeys = LockKeyFormat.matches(key) ? lockKeys + change : lockKeys;
    return new Lease(id, ttlMs, expiresMs, state, keys + change, newLockKeys, owner);
  }

  Lease withState(State next) {
    return new Lease(id, ttlMs, expiresMs, next, keys, lockKeys, owner);
  }

  LeaseInfo infoAt(long timeMs) {
    return new LeaseInfo(
        id, ttlMs, ending() ? 0 : Math.max(0, expiresMs - timeMs), keys, ending(), owner);
  }
}
