/**
 * Shows that the linearizability tests can detect a real stale read.
 *
 * <p>Three Ratis servers run in this JVM, and the leader is partitioned while it serves reads.
 * Ratis' built-in linearizable read, which Quorate does not use, returns stale values in this
 * situation, and the history checker reports them. Quorate's read index does not, and the checker
 * reports no violation.
 */
@NullMarked
package io.quorate.chaos.inprocess;

import org.jspecify.annotations.NullMarked;
