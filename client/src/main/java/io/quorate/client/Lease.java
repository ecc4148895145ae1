package io.quorate.client;

import java.time.Duration;

/**
 * Describes a lease. Keys that are attached to a lease are deleted when it expires. Expiry is based
 * on the cluster's replicated clock, so a lease never expires early. Immutable.
 *
 * @param ttl the time to live, which each renewal restores
 * @param remaining the time until expiry, as of {@code asOfNanos}; zero if unknown
 * @param asOfNanos the {@link System#nanoTime} at which the client sent the request that returned
 *     this lease
 */
public record Lease(long id, Duration ttl, Duration remaining, long asOfNanos) {}
