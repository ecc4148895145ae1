package io.quorate.client;

import java.time.Duration;

/**
 * Describes a lease. Keys that are attached to a lease are deleted when it expires. Expiry is based
 * on the cluster's replicated clock, so a lease never expires early. Immutable.
 */
public interface Lease {
  /** Returns the lease ID. */
  long id();

  /** Returns the time to live, which each renewal restores. */
  Duration ttl();

  /** Returns the time until expiry, as of {@code asOfNanos}; zero if unknown. */
  Duration remaining();

  /** Returns the {@link System#nanoTime} at which the request for this description was sent. */
  long asOfNanos();
}
