/** Enforces the write quorum of primary-replica mode, with and without automatic failover. */
@NullMarked
package io.quorate.server.replication.primary;

import org.jspecify.annotations.NullMarked;
