package io.quorate.lease;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseKeepAlive;
import io.quorate.proto.v1.LeaseResult;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies the lease operations of one log entry. Used only by the apply thread. */
public final class LeaseTable {
  /** Callbacks through which lease changes affect keys and the change log. */
  public interface Listener {
    /**
     * Deletes a key whose lease was revoked or has expired. The implementation must call {@link
     * LeaseTable#detach} for the key.
     *
     * @param expired whether to record the deletion as an expiry
     */
    void deleteKey(Bytes key, boolean expired);

    /**
     * Called when a lease is granted, is revoked or expires.
     *
     * @param kind the event: "granted", "revoked" or "expired"
     */
    void changed(long leaseId, long ttlMs, String kind);
  }

  private final Batch batch;
  private final Listener effects;
  private final Consumer<String> onDenied;

  /**
   * Creates the table for one log entry.
   *
   * @param onDenied receives the description of a lease that a requester may not use
   */
  public LeaseTable(Batch batch, Listener effects, Consumer<String> onDenied) {
    this.onDenied = onDenied;
    this.batch = batch;
    this.effects = effects;
  }

  /**
   * Grants a lease whose TTL starts at the entry's cluster time.
   *
   * @param derivedId the lease ID to use if the command does not specify one
   * @param owner the name of the user, or an empty string for a lease without an owner
   */
  public OperationResult grant(LeaseGrant grant, long derivedId, String owner) {
    long id = grant.getLeaseId() == 0 ? derivedId : grant.getLeaseId();
    if (Lease.read(batch, id) != null) {
      return Results.rejected(ErrorCode.ALREADY_EXISTS, "lease " + id + " already exists");
    }
    var lease =
        new Lease(
            id,
            grant.getTtlMs(),
            batch.timeMs() + grant.getTtlMs(),
            Lease.State.ACTIVE,
            0,
            0,
            owner);
    batch.putNew(ColumnFamily.LEASE, Keyspace.leaseExpiry(lease.expiresMs(), id), Bytes.EMPTY);
    write(lease);
    effects.changed(id, grant.getTtlMs(), "granted");
    return toResult(lease, 0, false);
  }

  public OperationResult keepAlive(LeaseKeepAlive keepAlive, Requester requester) {
    Lease lease = find(keepAlive.getLeaseId(), requester);
    if (lease == null || !lease.aliveAt(batch.timeMs())) {
      return notFound(keepAlive.getLeaseId());
    }
    return toResult(moveExpiry(lease, batch.timeMs() + lease.ttlMs()), 0, false);
  }

  public OperationResult revoke(LeaseRevoke revoke, Requester requester) {
    Lease lease = find(revoke.getLeaseId(), requester);
    if (lease == null || lease.ending()) {
      return notFound(revoke.getLeaseId());
    }
    effects.changed(lease.id(), lease.ttlMs(), "revoked");
    // One log entry deletes only a limited number of keys. Mark the lease as expired, so that
    // later ExpireLeases commands delete the rest.
    lease =
        moveExpiry(lease, Math.min(lease.expiresMs(), batch.timeMs()))
            .withState(Lease.State.REVOKED);
    write(lease);
    return deleteKeys(lease, Limits.KEYS_PER_CHUNK);
  }

  /**
   * Removes expired leases and their keys, earliest expiry first, up to the command's key limit.
   * Each lease counts as one key toward that limit, so the work is bounded even if the leases have
   * no keys.
   *
   * @return the number of keys deleted, and whether expired leases remain
   */
  public OperationResult expire(Command.ExpireLeases command) {
    long remaining = command.limit();
    long deleted = 0;
    for (long id : expiredIds(command.limit())) {
      if (remaining <= 0 || batch.budget().isExhausted()) {
        break;
      }
      Lease lease =
          Objects.requireNonNull(Lease.read(batch, id), "expiry index refers to a missing lease");
      if (!lease.ending()) {
        effects.changed(id, lease.ttlMs(), "expired");
        lease = lease.withState(Lease.State.EXPIRED);
        write(lease);
      }
      long keys = deleteKeys(lease, (int) remaining).getLease().getKeysDeleted();
      deleted += keys;
      remaining -= keys + 1;
    }
    var result = LeaseResult.newBuilder().setKeysDeleted(deleted).setMore(!expiredIds(1).isEmpty());
    return OperationResult.newBuilder().setLease(result).build();
  }

  private List<Long> expiredIds(int limit) {
    var ids = new ArrayList<Long>();
    batch.scanPrefix(
        ColumnFamily.LEASE,
        Keyspace.LEASE_EXPIRIES,
        (key, value) -> {
          if (Keyspace.firstNumber(key) <= batch.timeMs() && ids.size() < limit) {
            ids.add(Keyspace.secondNumber(key));
            return true;
          }
          return false;
        });
    return ids;
  }

  /**
   * Deletes a limited number of the keys of a revoked or expired lease, and deletes the lease
   * itself once no keys remain.
   */
  private OperationResult deleteKeys(Lease ending, int maxKeys) {
    int deleted = 0;
    for (Bytes key : LeaseQuery.keys(batch, ending.id(), maxKeys, Long.MAX_VALUE)) {
      if (deleted > 0 && batch.budget().isExhausted()) {
        break;
      }
      effects.deleteKey(key, ending.state() == Lease.State.EXPIRED);
      deleted++;
    }
    Lease lease = Objects.requireNonNull(Lease.read(batch, ending.id()));
    if (lease.keys() > 0) {
      // The leases that have expired meanwhile come first, because they may hold locks.
      lease = moveExpiry(lease, batch.timeMs());
      return toResult(lease, deleted, true);
    }
    batch.delete(ColumnFamily.LEASE, Keyspace.leaseExpiry(lease.expiresMs(), lease.id()));
    batch.delete(ColumnFamily.LEASE, Keyspace.leaseHeader(lease.id()));
    return toResult(lease, deleted, false);
  }

  /**
   * Returns why the requester may not attach keys to a lease, or null if it may. Even an
   * administrator may not attach a key to another user's lease, because that user could then delete
   * the key without a permission, by revoking the lease or letting it expire.
   */
  public @Nullable OperationResult checkAttach(long leaseId, Requester requester) {
    Lease lease = find(leaseId, requester);
    if (lease == null || !lease.aliveAt(batch.timeMs())) {
      return notFound(leaseId);
    }
    if (!lease.owner().isEmpty() && !lease.owner().equals(requester.user())) {
      onDenied.accept("lease " + leaseId);
      return Results.rejected(
          ErrorCode.REFUSED,
          "lease "
              + leaseId
              + " belongs to user "
              + lease.owner()
              + ", and only its owner can attach keys to it; grant a lease of your own");
    }
    return null;
  }

  /**
   * Returns a rejection if a comparison tests a key for the lease that it has, and the requester
   * may not use that lease. Other comparisons are allowed, so that they do not reveal whether a
   * lease exists.
   */
  public @Nullable OperationResult checkCompares(List<Compare> compares, Requester requester) {
    for (Compare compare : compares) {
      if (requester.restricted()
          && compare.hasLeaseId()
          && hasAttachedKey(compare)
          && find(compare.getLeaseId(), requester) == null) {
        return notFound(compare.getLeaseId());
      }
    }
    return null;
  }

  private boolean hasAttachedKey(Compare compare) {
    Bytes prefix = Keyspace.leaseKey(compare.getLeaseId(), Bytes.EMPTY);
    Bytes start = prefix.concat(Bytes.copyOf(compare.getKey()));
    if (!compare.hasEnd()) {
      return batch.get(ColumnFamily.LEASE, start) != null;
    }
    Bytes end =
        compare.getEnd().isEmpty()
            ? prefix.prefixEnd()
            : prefix.concat(Bytes.copyOf(compare.getEnd()));
    var found = new ArrayList<Bytes>(1);
    batch.budget().read(start.size());
    // The transaction is rejected anyway once the budget is exhausted.
    if (start.compareTo(end) < 0 && !batch.budget().isExhausted()) {
      batch.scan(ColumnFamily.LEASE, start, end, (key, _) -> !found.add(key));
    }
    return !found.isEmpty();
  }

  /**
   * Attaches a key to a lease. The lease must be alive, and the key must not be attached to it yet.
   */
  public void attach(long leaseId, Bytes key) {
    Lease lease = Objects.requireNonNull(Lease.read(batch, leaseId));
    batch.put(ColumnFamily.LEASE, Keyspace.leaseKey(leaseId, key), Bytes.EMPTY);
    write(lease.withKey(key, 1));
  }

  /** Detaches a key from a lease. The key must be attached to that lease. */
  public void detach(long leaseId, Bytes key) {
    Lease lease =
        Objects.requireNonNull(Lease.read(batch, leaseId), "key is attached to a missing lease");
    batch.delete(ColumnFamily.LEASE, Keyspace.leaseKey(leaseId, key));
    write(lease.withKey(key, -1));
  }

  /** Reads a lease, or returns null if it does not exist or the requester may not use it. */
  private @Nullable Lease find(long leaseId, Requester requester) {
    Lease lease = Lease.read(batch, leaseId);
    if (lease != null && !requester.mayUse(lease.owner())) {
      onDenied.accept("lease " + leaseId);
      return null;
    }
    return lease;
  }

  private Lease moveExpiry(Lease lease, long expiresMs) {
    Lease moved = lease.withExpiry(expiresMs);
    if (expiresMs != lease.expiresMs()) {
      batch.delete(ColumnFamily.LEASE, Keyspace.leaseExpiry(lease.expiresMs(), lease.id()));
      batch.put(ColumnFamily.LEASE, Keyspace.leaseExpiry(expiresMs, lease.id()), Bytes.EMPTY);
      write(moved);
    }
    return moved;
  }

  private void write(Lease lease) {
    batch.put(ColumnFamily.LEASE, Keyspace.leaseHeader(lease.id()), lease.encode());
  }

  private OperationResult toResult(Lease lease, long keysDeleted, boolean more) {
    var result =
        LeaseResult.newBuilder()
            .setLeaseId(lease.id())
            .setTtlMs(lease.ttlMs())
            .setRemainingMs(lease.infoAt(batch.timeMs()).remainingMs())
            .setKeysDeleted(keysDeleted)
            .setMore(more)
            .setUsedByLock(lease.lockKeys() > 0 && !lease.ending());
    return OperationResult.newBuilder().setLease(result).build();
  }

  private static OperationResult notFound(long leaseId) {
    return Results.rejected(
        ErrorCode.NOT_FOUND, "lease " + leaseId + " does not exist, has expired or was revoked");
  }
}
