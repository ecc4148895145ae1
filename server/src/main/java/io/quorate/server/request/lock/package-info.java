/**
 * Fair locks, built from ordinary keys, leases, transactions and watches.
 *
 * <p>{@code LockService} runs each request for a lock as an {@code Acquisition} on a virtual
 * thread. Mutual exclusion depends only on the transactions in {@code LockKeys}, which create the
 * holder key if it is absent. {@code LockQueue} provides fairness: it mirrors the keys of one lock
 * from a watch, and decides which waiter may try to create the holder key.
 *
 * <p>All waiters for a lock on one node share that watch, so a handover needs no range read. A
 * range read would have to skip the RocksDB tombstones of all recent waiters.
 */
@NullMarked
package io.quorate.server.request.lock;

import org.jspecify.annotations.NullMarked;
