package io.quorate.lease;

import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.command.Requester;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** Reads leases and their expiry times. */
public final class LeaseQuery {
  /** The value that {@link #nextExpiryMs} returns if there are no leases. */
  public static final long NEVER = Long.MAX_VALUE;

  private LeaseQuery() {}

  /** Returns a lease, or empty if it does not exist or the requester may not use it. */
  public static Optional<LeaseInfo> get(
      StateReader state, long leaseId, Requester requester, long timeMs) {
    return Optional.ofNullable(Lease.read(state, leaseId))
        .filter(lease -> requester.mayUse(lease.owner()))
        .map(lease -> lease.infoAt(timeMs));
  }

  /**
   * Returns up to {@code limit} leases in unsigned order of their IDs, starting at ID {@code from}.
   * Skips the leases that the requester may not use.
   */
  public static List<LeaseInfo> list(
      StateReader state, long from, int limit, Requester requester, long timeMs) {
    var leases = new ArrayList<LeaseInfo>();
    if (limit > 0) {
      state.scan(
          ColumnFamily.LEASE,
          Keyspace.leaseHeader(from),
          Keyspace.LEASE_HEADERS.prefixEnd(),
          (key, value) -> {
            Lease lease = Lease.decode(Keyspace.firstNumber(key), value.bytes());
            if (requester.mayUse(lease.owner())) {
              leases.add(lease.infoAt(timeMs));
            }
            return leases.size() < limit;
          });
    }
    return leases;
  }

  /**
   * Returns the earliest expiry time of any lease, or {@link #NEVER} if there are no leases.
   *
   * @param from a known lower bound on the result, which lets the scan skip the tombstones of
   *     deleted leases
   */
  public static long nextExpiryMs(StateReader state, long from) {
    long[] next = {NEVER};
    Bytes start = Keyspace.leaseExpiry(from, 0);
    state.scan(
        ColumnFamily.LEASE,
        start,
        Keyspace.LEASE_EXPIRIES.prefixEnd(),
        (key, value) -> {
          next[0] = Keyspace.firstNumber(key);
          return false;
        });
    return next[0];
  }

  /** Returns the first keys that are attached to a lease, until either limit is reached. */
  public static List<Bytes> keys(StateReader state, long leaseId, int limit, long maxBytes) {
    long[] bytes = {0};
    var keys = new ArrayList<Bytes>();
    state.scanPrefix(
        ColumnFamily.LEASE,
        Keyspace.leaseKeys(leaseId),
        (key, _) -> {
          state.retain(2L * key.size() + Limits.RECORD_OVERHEAD_BYTES);
          bytes[0] += key.size();
          keys.add(Keyspace.userKey(key));
          return keys.size() < limit && bytes[0] < maxBytes;
        });
    return keys;
  }

  /**
   * Returns the names of the first locks, starting at {@code from}, that have a holder or a waiter
   * and whose keys all start with the prefix. Reads the leases, because there are far more keys.
   */
  public static List<String> lockNames(StateReader state, String prefix, String from, int limit) {
    var leases = new ArrayList<Long>();
    state.scanPrefix(
        ColumnFamily.LEASE,
        Keyspace.LEASE_HEADERS,
        (key, value) -> {
          Lease lease = Lease.decode(Keyspace.firstNumber(key), value.bytes());
          if (lease.lockKeys() > 0) {
            state.retain(4L * Long.BYTES);
            leases.add(lease.id());
          }
          return true;
        });
    var names = new TreeSet<String>();
    for (long lease : leases) {
      state.scanPrefix(
          ColumnFamily.LEASE,
          Keyspace.leaseKey(lease, Bytes.utf8(prefix)),
          (key, _) -> {
            String name = LockKeyFormat.nameOf(Keyspace.userKey(key));
            if (!name.isEmpty()
                && (name + "/").startsWith(prefix)
                && name.compareTo(from) >= 0
                && names.add(name)) {
              if (names.size() > limit) {
                names.pollLast();
              } else {
                state.retain(2L * key.size());
              }
            }
            return true;
          });
    }
    return List.copyOf(names);
  }
}
