/**
 * Checks that all members have the same data.
 *
 * <p>{@link io.quorate.server.replication.consistency.ConsistencyChecker} periodically compares the
 * members' incrementally maintained digests, at almost no cost. {@link
 * io.quorate.server.replication.consistency.ScrubCoordinator} compares the data on their disks and
 * reports the keys that differ. It does so by running a {@link
 * io.quorate.server.replication.consistency.StateComparison}, which queries each member's {@link
 * io.quorate.server.replication.consistency.ScrubParticipant}.
 *
 * <p>{@link io.quorate.server.replication.consistency.ConfigurationChecker} compares the members'
 * Raft configurations.
 */
@NullMarked
package io.quorate.server.replication.consistency;

import org.jspecify.annotations.NullMarked;
