/** Maintains the in-sync set and the write quorum of a group that has an appointed primary. */
@NullMarked
package io.quorate.server.replication.primary;

import org.jspecify.annotations.NullMarked;
