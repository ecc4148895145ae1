/**
 * Benchmark adapter for PostgreSQL: one primary and two streaming standbys from conda-forge,
 * accessed through JDBC. This setup has no consensus and no automatic failover.
 */
@NullMarked
package io.quorate.bench.postgresql;

import org.jspecify.annotations.NullMarked;
