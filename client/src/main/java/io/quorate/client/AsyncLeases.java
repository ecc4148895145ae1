package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Grants, renews and revokes leases without blocking. Obtain an instance from {@link
 * Leases#async()}; limits and errors are the same as for {@link Leases}.
 *
 * <p>Futures complete as described for {@link AsyncKv}. Instances are immutable and thread-safe.
 */
public interface AsyncLeases {
  /** Returns a view like {@link Leases#withTimeout}. */
  AsyncLeases withTimeout(Duration timeout);

  /** Runs {@link Leases#grant(Duration)} asynchronously. */
  CompletableFuture<Lease> grant(Duration ttl);

  /** Runs {@link Leases#grant(long, Duration)} asynchronously. */
  CompletableFuture<Lease> grant(long leaseId, Duration ttl);

  /** Runs {@link Leases#keepAlive(long)} asynchronously. */
  CompletableFuture<Lease> keepAlive(long leaseId);

  /** Runs {@link Leases#revoke(long)} asynchronously. */
  CompletableFuture<Long> revoke(long leaseId);

  /** Runs {@link Leases#list()} asynchronously. */
  CompletableFuture<List<LeaseInfo>> list();

  /** Runs {@link Leases#get(long)} asynchronously. */
  CompletableFuture<Optional<LeaseInfo>> get(long leaseId);
}
