/**
 * The on-disk state: a single RocksDB database. Its write-ahead log is disabled, because the Raft
 * log serves as the redo log.
 *
 * <p>{@link io.quorate.store.StateDirectory} tracks the current generation of the files, {@link
 * io.quorate.store.RocksStore} wraps the database, and {@link io.quorate.store.Keyspace} defines
 * the key layout. A log entry is evaluated against a {@link io.quorate.store.Batch}, which can read
 * its own writes. A {@link io.quorate.store.WriteBuffer} collects the batches of several entries,
 * which {@link io.quorate.store.WriteBatchWriter} serializes into a single RocksDB write. Readers
 * use a {@link io.quorate.store.Snapshot}.
 *
 * <p>One thread builds and writes batches, and any number of threads may read snapshots, flush or
 * create checkpoints. The store can be closed safely at any time: a thread that still has a
 * snapshot gets a {@link io.quorate.store.StateReplacedException}, and never accesses freed native
 * memory.
 */
@NullMarked
package io.quorate.store;

import org.jspecify.annotations.NullMarked;
