package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Grants, renews and revokes leases without blocking. Obtain an instance from {@link
 * Leases#async()}; limits and errors are the same as for {@link Leases}.
 *
 * <p>Futures complete on a client thread by default, so dependent actions must not block. Instances
 * are immutable and thread-safe.
 */
public interface AsyncLeases {
  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries; must be positive
   * @return the new view
   * @throws IllegalArgumentException if the timeout is zero or negative
   */
  AsyncLeases withTimeout(Duration timeout);

  /**
   * Grants a lease with an ID that the server chooses. This is the asynchronous form of {@link
   * Leases#grant(Duration)}.
   *
   * @param ttl the time to live, from 1 second to 31 days
   * @return a future that completes with the new lease
   */
  CompletableFuture<Lease> grant(Duration ttl);

  /**
   * Grants a lease with an ID that the caller chooses. This is the asynchronous form of {@link
   * Leases#grant(long, Duration)}.
   *
   * @param id the lease ID; 0 lets the server choose
   * @param ttl the time to live, from 1 second to 31 days
   * @return a future that completes with the new lease
   */
  CompletableFuture<Lease> grant(long id, Duration ttl);

  /**
   * Renews a lease once, to its full time to live. This is the asynchronous form of {@link
   * Leases#keepAlive(long)}.
   *
   * @param id the lease ID
   * @return a future that completes with the renewed lease
   */
  CompletableFuture<Lease> keepAlive(long id);

  /**
   * Revokes a lease and deletes the keys that are attached to it. This is the asynchronous form of
   * {@link Leases#revoke(long)}.
   *
   * @param id the lease ID
   * @return a future that completes with the number of keys deleted so far
   */
  CompletableFuture<Long> revoke(long id);

  /**
   * Lists all leases. This is the asynchronous form of {@link Leases#list()}.
   *
   * @return a future that completes with the leases, ordered by ID
   */
  CompletableFuture<List<LeaseInfo>> list();

  /**
   * Reads a lease without renewing it. This is the asynchronous form of {@link Leases#get(long)}.
   *
   * @param id the lease ID
   * @return a future that completes with the lease, or an empty optional if it does not exist
   */
  CompletableFuture<Optional<LeaseInfo>> get(long id);
}
