/**
 * Benchmark adapter for Redis: one primary and two replicas from conda-forge, accessed through
 * Lettuce. This setup has no consensus and no automatic failover. WAIT confirms only that a replica
 * has received a write, so an acknowledged write can be lost when a replica is promoted.
 */
@NullMarked
package io.quorate.bench.redis;

import org.jspecify.annotations.NullMarked;
