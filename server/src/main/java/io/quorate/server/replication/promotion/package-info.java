/**
 * Another member becomes the primary: planned, after a death, or by force.
 *
 * <p>One procedure serves all of it ({@link
 * io.quorate.server.replication.promotion.PromotionCoordinator}; going back to a backup is {@link
 * io.quorate.server.replication.promotion.InPlaceRestoreCoordinator}). It asks all members where
 * they stand, has them promise themselves to a new epoch, founds that on the longest log, and has
 * the others follow. Epochs share one Raft group and its log; each has terms of its own, and
 * members follow the leader of theirs only. What a member does for it is in {@link
 * io.quorate.server.replication.promotion.PromotionAcceptor}. Which members suffice, and what is
 * lost when they do not, is decided by {@link io.quorate.server.raft.Quorums} alone.
 *
 * <p>Whoever drives a take-over may die after any step: anybody starts again, with a higher epoch.
 * Members that were left promised do so by themselves after some seconds ({@link
 * io.quorate.server.replication.promotion.EpochWatcher}).
 */
@NullMarked
package io.quorate.server.replication.promotion;

import org.jspecify.annotations.NullMarked;
