/**
 * Cluster membership changes. They run on the leader, one at a time, through {@link
 * io.quorate.server.cluster.membership.MembershipChanger}.
 *
 * <p><b>Admission.</b> A new peer sends a join request ({@link
 * io.quorate.server.cluster.membership.JoinService}), receives the group with itself listed as a
 * learner, and starts. Only then does the leader add it, because Raft cannot add a peer that does
 * not respond. If either node fails in between, the peer notices that it is not listed and repeats
 * the request ({@link io.quorate.server.cluster.membership.OwnMembershipMonitor}). Failed changes
 * are retried with exponential backoff ({@code MembershipChangeBackoff}).
 *
 * <p><b>Removal.</b> The replicated registry remembers the IDs of removed and replaced members, and
 * they are never admitted again. This is necessary because a node cannot tell by itself whether it
 * was removed or never added. A primary's replica is not removed or replaced while members that
 * would not learn of the change could promote a new primary ({@code LearnerRemovalCheck}).
 *
 * <p><b>Promotion and replacement.</b> The leader's {@link
 * io.quorate.server.cluster.membership.MembershipReconciler} promotes a learner that is intended to
 * vote once it has caught up, which Ratis does not check. If a dead voter has the same name, it is
 * removed just before the promotion, in a separate change. If the leader fails in between, the next
 * leader promotes the learner like any other. No change is proposed while a majority of the old or
 * the new voters is unresponsive, because it would stall in the joint configuration. Joint
 * consensus also makes it safe to wipe one of three voters while another is lagging: a majority of
 * the old voters, and therefore the lagging one, must acknowledge the change, and acknowledging an
 * entry covers all earlier entries.
 *
 * <p><b>Intended role.</b> A node's configuration determines its intended role when it first
 * registers. After that, the operator's promote and demote commands determine the role, which is
 * stored in the replicated registry.
 */
@NullMarked
package io.quorate.server.cluster.membership;

import org.jspecify.annotations.NullMarked;
