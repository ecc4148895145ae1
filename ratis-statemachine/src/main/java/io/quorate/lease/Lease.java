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
 * @param ending whether the lease was revoked or has expired and its keys are being deleted; such a
 *     lease cannot be renewed
 * @param owner the user who was granted the lease, or an empty string if it has no owner
 */
record Lease(long id, long ttlMs, long expiresMs, boolean ending, long keys, String owner) {
  private static final int FIXED_BYTES = 25;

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
        buffer.get() != 0,
        buffer.getLong(),
        stored.from(FIXED_BYTES).utf8());
  }

  Bytes encode() {
    Bytes name = Bytes.utf8(owner);
    return Bytes.wrap(
        ByteBuffer.allocate(FIXED_BYTES + name.size())
            .putLong(ttlMs)
            .putLong(expiresMs)
            .put((byte) (ending ? 1 : 0))
            .putLong(keys)
            .put(name.array())
            .array());
  }

  boolean aliveAt(long timeMs) {
    return !ending && expiresMs > timeMs;
  }

  Lease withExpiry(long newExpiresMs) {
    return new Lease(id, ttlMs, newExpiresMs, ending, keys, owner);
  }

  Lease withKeys(long newKeys) {
    return new Lease(id, ttlMs, expiresMs, ending, newKeys, owner);
  }

  Lease markEnding() {
    return new Lease(id, ttlMs, expiresMs, true, keys, owner);
  }

  LeaseInfo infoAt(long timeMs) {
    return new LeaseInfo(id, ttlMs, ending ? 0 : Math.max(0, expiresMs - timeMs), keys, ending);
  }
}
