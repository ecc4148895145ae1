/**
 * The replication groups on this node. {@link io.quorate.server.node.group.GroupManager} opens
 * groups and looks them up by ID. Each {@link io.quorate.server.node.group.Group} wires together
 * its consensus, state, writes, reads and membership.
 *
 * <p>A group consists of parts, which are created in this order. Each part depends only on earlier
 * ones and registers its own metrics, status fields and peer handlers.
 *
 * <ol>
 *   <li>{@code GroupCoreComponents}: the local state, Raft, the peer connections and the proposer
 *   <li>{@code LeaderStepDownHandler}: leadership transfers and their announcements
 *   <li>{@code ConsistencyChecks}: digest comparisons and scrubs
 *   <li>{@code ReplicationMonitor}: progress reports and replica lag
 *   <li>{@code RequestPipeline}: client reads, writes and watches
 *   <li>{@code GroupStorage}: flushing, log purging and snapshots
 *   <li>{@code ClusterManager}: membership, election history and status
 *   <li>{@code GroupArchiveSource}: the log and status of the archive
 *   <li>{@code GroupShipping}: log streams to mirrors
 * </ol>
 */
@NullMarked
package io.quorate.server.node.group;

import org.jspecify.annotations.NullMarked;
