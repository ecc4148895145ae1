package io.quorate.client;

/**
 * Reports the result of reading a lease. Immutable.
 *
 * @param lease the lease and its remaining time
 * @param keys the number of keys attached to the lease
 */
public record LeaseInfo(Lease lease, long keys) {
  /** {@return the lease ID} */
  public long id() {
    return lease.id();
  }
}
