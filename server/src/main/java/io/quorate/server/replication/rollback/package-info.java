/** Stores the writes that a forced promotion or a restore rolled back. */
@NullMarked
package io.quorate.server.replication.rollback;

import org.jspecify.annotations.NullMarked;
