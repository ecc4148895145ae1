package io.quorate.client;

import java.util.concurrent.CompletableFuture;

/**
 * Renews a lease in the background until it is closed, at intervals of one third of the lease's
 * time to live. It also renews the lease as soon as it learns of a promotion or a restore, which
 * may have discarded the lease. Obtain an instance from {@link Leases#autoKeepAlive}. Thread-safe.
 */
public interface LeaseKeepAlive extends AutoCloseable {
  /**
   * Returns the lease with a conservative estimate of its remaining time. The estimate uses the
   * local clock, counts from when the last successful renewal was sent, and never exceeds the time
   * that the cluster grants.
   *
   * @return the lease; its remaining time is zero if it may have expired
   */
  Lease lease();

  /**
   * Returns a future that completes when the renewals stop. A single failed renewal does not
   * complete the future, because it is retried.
   *
   * <p>The future completes exceptionally if the lease no longer exists, or if no renewal succeeded
   * in time. In the latter case, it completes before the cluster expires the lease. It completes
   * normally when this handle or its client is closed.
   */
  CompletableFuture<Void> completion();

  /**
   * Stops renewing the lease and revokes it, which deletes its keys immediately. Blocks until the
   * lease is revoked, even if the thread is interrupted. Succeeds if the lease has already expired
   * or been revoked.
   *
   * @throws QuorateException if the call fails or times out; the lease is no longer renewed, so it
   *     expires at the end of its time to live
   */
  void closeAndRevoke();

  /**
   * Stops renewing the lease, without revoking it. The lease and its keys remain until the lease
   * expires; use {@link #closeAndRevoke} to release a lock immediately.
   */
  @Override
  void close();
}
