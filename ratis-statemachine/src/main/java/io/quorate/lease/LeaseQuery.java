package io.quorate.lease;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads of leases. */
public final class LeaseQuery {
  /** What {@link #nextExpiryMs} answers when there is no lease. */
  public static final long NEVER = Long.MAX_VALUE;

  private LeaseQuery() {}

  public static Optional<LeaseInfo> get(StateReader state, long leaseId, long timeMs) {
    return Optional.ofNullable(Lease.read(state, leaseId)).map(lease -> lease.infoAt(timeMs));
  }

  /** The first leases from that id on, in the order of their ids, unsigned. */
  public static List<LeaseInfo> list(StateReader state, long from, int limit, long timeMs) {
    var leases = new ArrayList<LeaseInfo>();
    if (limit > 0) {
      state.scan(
          ColumnFamily.LEASE,
          Keyspace.leaseHeader(from),
          Keyspace.LEASE_HEADERS.prefixEnd(),
          (key, value) -> {
            leases.add(Lease.decode(Keyspace.first(key), value.bytes()).infoAt(timeMs));
            return leases.size() < limit;
          });
    }
    return leases;
  }

  /**
   * The time at which the first lease is due, or {@link #NEVER}.
   *
   * @param from no lease is due before: spares stepping over what was deleted
   */
  public static long nextExpiryMs(StateReader state, long from) {
    long[] next = {NEVER};
    Bytes start = Keyspace.leaseExpiry(from, 0);
    state.scan(
        ColumnFamily.LEASE,
        start,
        Keyspace.LEASE_EXPIRIES.prefixEnd(),
        (key, value) -> {
          next[0] = Keyspace.first(key);
          return false;
        });
    return next[0];
  }
}
