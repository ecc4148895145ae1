/**
 * Determines which Raft group a starting node belongs to.
 *
 * <p>A node that has already entered a group restarts in it. Any other node sends Hello requests to
 * the initial members. It enters a group that lists it, or sends a Join request to a group that
 * does not. A new cluster is bootstrapped only if <em>all</em> initial members have responded, none
 * of them belongs to a group, and all have the same member list. The member whose name sorts first
 * then creates a group with the members' current identities as voters, and persists it before
 * revealing it to any other node.
 *
 * <p><b>Why bootstrapping never produces two live clusters.</b>
 *
 * <ol>
 *   <li>An identity enters only one group in its lifetime, and records it durably before it starts
 *       Raft ({@code NodeIdentity.enter}). A wiped directory gets a new identity. At any instant,
 *       each name therefore maps to at most one peer that can vote, in one group.
 *   <li>Every bootstrapped group has exactly one voter per initial member name, and a quorum is a
 *       majority of those names. Two groups with live quorums would need two disjoint majorities of
 *       the same names, which is impossible regardless of which nodes are wiped and when. This is
 *       the complete safety argument; the remaining rules keep nodes from being stranded in a dead
 *       group.
 *   <li>A group with a live quorum is never superseded by a later bootstrap. That would require a
 *       "no group" response from every member, and a member of the quorum gives that response only
 *       after it has been wiped. If a majority was wiped but one member survives, its response
 *       blocks the bootstrap: the cluster stays down and reports why, instead of starting empty.
 *   <li>If the bootstrap node is wiped, it bootstraps again. A delayed response may still carry its
 *       first group, and a node that entered that group would be stranded. Responding "no group" to
 *       a new identity therefore invalidates all responses to earlier requests that come from an
 *       older identity with the same name, or that describe a group containing such an identity
 *       ({@link io.quorate.server.cluster.bootstrap.BootstrapState} uses one lock for responding
 *       and for entering). A response to a later request comes from a process that was alive later,
 *       and always counts.
 *   <li>A node whose directory has lost its log but still has node.json ({@code rejoins}) neither
 *       bootstraps nor takes part in a bootstrap. Members that all lose their logs in one power
 *       failure thus do not start as an empty cluster on top of data that may be recoverable.
 * </ol>
 *
 * <p>{@link io.quorate.server.cluster.bootstrap.BootstrapDecision} implements the rules as a pure
 * function. {@link io.quorate.server.cluster.bootstrap.Bootstrap} sends the requests, waits, and
 * reports what it is waiting for.
 */
@NullMarked
package io.quorate.server.cluster.bootstrap;

import org.jspecify.annotations.NullMarked;
