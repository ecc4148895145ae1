package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Grants, renews and revokes leases. Keys that are attached to a lease are deleted when the lease
 * expires or is revoked. Obtain an instance from {@link QuorateClient#leases()}.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster block until they
 * complete, and throw {@link QuorateException} if they fail or time out. For a write, {@link
 * QuorateException#outcome()} then says whether it may have been applied.
 *
 * <pre>{@code
 * Lease lease = client.leases().grant(Duration.ofSeconds(10));
 * try (LeaseKeepAlive keepAlive = client.leases().autoKeepAlive(lease)) {
 *   client.kv().put("workers/1", "up", PutOptions.defaults().withLeaseId(lease.id()));
 *   doWork();
 * }
 * }</pre>
 */
public interface Leases {
  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries, from 1 ms to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  Leases withTimeout(Duration timeout);

  /** {@return an asynchronous view with the same settings} */
  AsyncLeases async();

  /**
   * Grants a lease with an ID that the server chooses.
   *
   * @param ttl the time to live, from 1 second to 31 days
   */
  Lease grant(Duration ttl);

  /**
   * Grants a lease with an ID that the caller chooses.
   *
   * @param leaseId the lease ID; 0 lets the server choose
   * @param ttl the time to live, from 1 second to 31 days
   * @throws PreconditionFailedException if a lease with this ID already exists
   */
  Lease grant(long leaseId, Duration ttl);

  /**
   * Renews a lease once, to its full time to live.
   *
   * @throws NotFoundException if the lease does not exist, for example because it has expired
   */
  Lease keepAlive(long leaseId);

  /**
   * Revokes a lease and deletes the keys that are attached to it. One log entry deletes at most
   * 1,000 keys; the server deletes any remaining keys in the background. An interrupt does not
   * cancel the call, and the interrupt status stays set. The revocation is sent once the writes
   * that this client has already started have completed or failed.
   *
   * @return the number of keys deleted so far
   * @throws NotFoundException if the lease does not exist, for example because it has expired
   */
  long revoke(long leaseId);

  /**
   * Lists all leases. A lease that is granted or expires during the call may be missing.
   *
   * @return the leases, ordered by ID
   */
  List<LeaseInfo> list();

  /**
   * Reads a lease without renewing it.
   *
   * @return the lease, or an empty optional if it does not exist
   */
  Optional<LeaseInfo> get(long leaseId);

  /**
   * Starts renewing a lease in the background, at intervals of one third of its time to live.
   *
   * @param lease the lease, as returned by a grant or a renewal
   * @return a handle that reports the loss of the lease, and stops the renewals when it is closed
   */
  LeaseKeepAlive autoKeepAlive(Lease lease);
}
