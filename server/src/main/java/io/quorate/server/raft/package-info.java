/**
 * The consensus interfaces that the rest of the server uses: leadership, membership, replication
 * progress and proposals. This package does not depend on Ratis; the {@code ratis} package
 * implements {@link io.quorate.server.raft.Consensus} with it.
 *
 * <p>{@link io.quorate.server.raft.CommitPolicy} represents the replication mode, and explains
 * where a write is acknowledged in each mode.
 *
 * <p>The safety rules of primary-replica mode are also here, as pure functions: {@link
 * io.quorate.server.raft.QuorumCalculator} decides on quorums and data loss, and {@link
 * io.quorate.server.raft.EpochHistory} determines where two histories diverge.
 */
@NullMarked
package io.quorate.server.raft;

import org.jspecify.annotations.NullMarked;
