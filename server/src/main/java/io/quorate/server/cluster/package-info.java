/**
 * Cluster membership and leadership. This package holds the shared interfaces, and the subpackages
 * implement the features:
 *
 * <ul>
 *   <li>{@code bootstrap}: finding or creating the group that a starting node belongs to
 *   <li>{@code membership}: admitting, promoting, replacing and removing members
 *   <li>{@code election}: leadership transfers and the election history
 *   <li>{@code failover}: detecting a leader failure before the election timeout
 *   <li>{@code stall}: diagnosing why this node lost leadership
 *   <li>{@code settings}: publishing and comparing the members' settings
 *   <li>{@code status}: cluster status and the ok-to-stop check
 *   <li>{@code admin}: the handlers of administrative calls, on top of these
 * </ul>
 *
 * <p>The membership, election and status code imports neither Ratis nor gRPC. It accesses Raft
 * through {@link io.quorate.server.raft.Replicator}, and other nodes through {@code
 * DiscoveryClient}, {@code PeerStatusClient} and {@code StepDownAnnouncer}.
 *
 * <p>Requests and background tasks are written as blocking code on virtual threads. They are rare,
 * and a sequential "check, change, wait" is easier to follow than callbacks. Every wait has a
 * deadline.
 */
@NullMarked
package io.quorate.server.cluster;

import org.jspecify.annotations.NullMarked;
