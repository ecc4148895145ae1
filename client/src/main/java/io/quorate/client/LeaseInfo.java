package io.quorate.client;

/** Reports the result of reading a lease. Immutable. */
public interface LeaseInfo {
  /** Returns the lease and its remaining time. */
  Lease lease();

  /** Returns the number of keys attached to the lease. */
  long keys();

  /** {@return the lease ID} */
  default long id() {
    return lease().id();
  }
}
