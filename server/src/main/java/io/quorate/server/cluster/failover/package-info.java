/**
 * Fast failover: electing a new leader without waiting for the election timeout when the leader's
 * process dies or the leader resigns.
 *
 * <p>The kernel closes the sockets of a dead process within milliseconds, and every node keeps a
 * connection to every other node ({@link io.quorate.server.peer.PeerConnectionManager}). When a
 * follower's connection to the leader breaks, the follower immediately reconnects to the same port
 * ({@link io.quorate.server.cluster.failover.ProcessProbe}). A refused connection, or a handshake
 * from a different process, means that the leader's process has exited. A response means that only
 * the connection broke. No response is inconclusive, and the normal election timeout applies.
 *
 * <p>A follower that has lost the leader notifies the other voters. Once a majority has lost it
 * ({@link io.quorate.server.cluster.failover.LeaderSuspicionTracker}), the voter with the longest
 * log, or with the best {@link io.quorate.server.raft.SuccessorRank} among several, starts an
 * election ({@link io.quorate.server.cluster.failover.FastFailover}). The next voter starts one
 * only if nothing has happened at least 250 ms later, because a split vote costs more time than the
 * election timeout would.
 *
 * <p>The followers proceed in the same way if the leader announces its resignation, or if they find
 * it faulty (docs/development/design/health.md).
 *
 * <p>Safety depends only on Raft: nothing in this package modifies a vote, a term or a log. Rate
 * limiting bounds the effect of false alarms, such as a firewall that refuses connections to a live
 * leader, to one election every three seconds per follower and incarnation of a node's process. The
 * setting {@code election.fast_failover} disables it, except for a faulty leader. For the
 * interaction with leases, see {@link io.quorate.server.request.read.LeaderLease}.
 */
@NullMarked
package io.quorate.server.cluster.failover;

import org.jspecify.annotations.NullMarked;
