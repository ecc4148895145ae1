package io.quorate.client;

import java.util.concurrent.CompletableFuture;

/**
 * Keeps a lease alive in the background, every third of its time to live, until closed. Closing
 * does not revoke the lease.
 */
public interface LeaseKeepAlive extends AutoCloseable {
  /**
   * The lease, with the time that remains now by this machine's clock, counted from the sending of
   * the last renewal that succeeded. Never more than the cluster gives; zero when the lease may
   * have ended.
   */
  Lease lease();

  /**
   * Completes exceptionally when the lease is gone, or when no renewal succeeded in time: then
   * before the cluster ends the lease. Completes normally when the keeper or its client is closed.
   * Until then, renewals that fail are repeated.
   */
  CompletableFuture<Void> ended();

  @Override
  void close();
}
