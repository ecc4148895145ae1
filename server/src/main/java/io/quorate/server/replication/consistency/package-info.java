/**
 * Whether all members have the same data. {@link
 * io.quorate.server.replication.consistency.ConsistencyChecker} compares their maintained digests
 * every so often, which costs nothing. {@link
 * io.quorate.server.replication.consistency.ScrubCoordinator} compares what is on their disks, and
 * names the keys: its {@link io.quorate.server.replication.consistency.StateComparison} asks each
 * member's {@link io.quorate.server.replication.consistency.ScrubSnapshot}.
 */
@NullMarked
package io.quorate.server.replication.consistency;

import org.jspecify.annotations.NullMarked;
