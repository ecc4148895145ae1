/**
 * Promotion of a member to primary: planned switchover, failover and forced promotion.
 *
 * <p>All three use the same procedure, driven by {@link
 * io.quorate.server.replication.promotion.PromotionCoordinator} (or by {@link
 * io.quorate.server.replication.promotion.InPlaceRestoreCoordinator} to restore a backup). The
 * coordinator queries the state of all members, seals them by having them promise a new ballot,
 * starts the new epoch on the member with the most up-to-date log, and has the other members enter
 * it. All epochs share one Raft group and its log. Each epoch has its own range of terms, and
 * members follow only a leader of their own epoch. {@link
 * io.quorate.server.replication.promotion.PromotionAcceptor} implements a member's side of the
 * protocol. Only {@link io.quorate.server.raft.QuorumCalculator} decides which members form a
 * quorum and what is lost without one.
 *
 * <p>The coordinator may crash after any step, and any node can then start over with a higher
 * epoch. Members that were left sealed do so automatically after a few seconds ({@link
 * io.quorate.server.replication.promotion.EpochWatcher}).
 */
@NullMarked
package io.quorate.server.replication.promotion;

import org.jspecify.annotations.NullMarked;
