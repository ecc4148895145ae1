/**
 * Manages a node's data directory, the UUID that was created with it, and the group that the node
 * belongs to.
 *
 * <pre>
 * DIR/LOCK             locked by the running process; contains its pid
 * DIR/FORMAT           the format marker, written before all data
 * DIR/node.json        the node identity, replaced atomically
 * DIR/groups/GROUP/    the files of one Raft group:
 *     current/         the Ratis log and raft-meta
 *     damaged-log/     damaged segments, kept for the operator
 *     state/           the state machine's data
 *     transfer/        a snapshot that is being received
 *     installed-snapshot   the index of the last installed snapshot
 * DIR/snapshots/       snapshots that are being sent
 * DIR/native           the RocksDB native library, extracted from its jar
 * DIR/ballast          reserved space, released when the disk is full
 * DIR/old-ID/          data of a retired identity; startup keeps only the newest
 * </pre>
 *
 * <p><b>An identity is valid only as long as its votes and log are preserved.</b> A voter that has
 * lost its vote may vote twice in one term, and a voter that has lost entries may elect a leader
 * that lacks an acknowledged write. Therefore {@code raft-meta} is created <em>before</em> {@code
 * node.json} records the group, and a recorded group with neither {@code raft-meta} nor segments
 * must have been wiped. In that case the identity is retired, and the node rejoins as a learner
 * with a new UUID. Losing only the state does not affect the identity, because the state is rebuilt
 * from the log or from a snapshot.
 */
@NullMarked
package io.quorate.server.storage.datadir;

import org.jspecify.annotations.NullMarked;
