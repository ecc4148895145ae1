package io.quorate.server.cluster.membership;

import io.quorate.command.ReplicaSet;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.raft.Replicator;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether learners can safely be removed from the configuration. This class changes no
 * state.
 *
 * <p>A primary sends nothing to a replica after removing it, so the replica never learns of its
 * removal. The removed and the unresponsive replicas together must be too few to promote a new
 * primary; otherwise two primaries could accept writes.
 */
final class LearnerRemovalCheck {
  private LearnerRemovalCheck() {}

  /**
   * Throws {@code RequestException} if removing this replica could lead to two primaries. Removed
   * and unresponsive replicas never learn of the removal, so together they must be too few to
   * promote a primary of their own.
   */
  static void check(Replicator replicator, PeerHealth health, String id) {
    Set<String> rivals = possibleRivals(replicator, health, Set.of(id));
    if (!rivals.isEmpty()) {
      throw rejection(replicator.membership(), rivals);
    }
  }

  /**
   * Returns the IDs of the learners that a joining peer replaces. A learner is replaced if it has
   * the peer's name or address and is permanently gone. Blocks for up to one second per
   * unresponsive member.
   *
   * @throws RequestException if the removed and unresponsive members together could promote a
   *     second primary
   */
  static Set<String> replacedBy(Replicator replicator, PeerHealth health, PeerAddress peer) {
    Membership membership = replicator.membership();
    Set<String> replaced = new HashSet<>();
    for (PeerAddress other : membership.peers()) {
      if (membership.learners().contains(other.id())
          && peer.conflictsWith(other)
          && health.replacementBlocker(other).isEmpty()) {
        replaced.add(other.id());
      }
    }
    // Before its disk was wiped, a replaced member may have helped to promote another member to
    // primary. That member would now have the latest writes.
    Set<String> rivals = possibleRivals(replicator, health, replaced);
    if (!rivals.stream().allMatch(id -> membership.peer(id).filter(health::isWiped).isPresent())) {
      throw rejection(membership, rivals);
    }
    // Remove all of these replicas in one configuration change, because the leader cannot probe a
    // member after removing it.
    replaced.addAll(rivals);
    return replaced;
  }

  /**
   * Returns the removed and unresponsive replicas, which would never learn of this removal, if
   * together they could promote a second primary. Returns an empty set otherwise.
   */
  private static Set<String> possibleRivals(
      Replicator replicator, PeerHealth health, Set<String> leaving) {
    ReplicaSet now = replicator.replicas().orElse(null);
    if (now == null || Collections.disjoint(now.members(), leaving)) {
      return Set.of();
    }
    Membership membership = replicator.membership();
    Set<String> unaware =
        now.members().stream()
            .filter(id ->
                leaving.contains(id) || membership.peer(id).isEmpty() || !health.isResponsive(id))
            .collect(Collectors.toSet());
    return QuorumCalculator.canStartEpoch(List.of(now), unaware) ? unaware : Set.of();
  }

  private static RequestException rejection(Membership membership, Set<String> rivals) {
    return RequestException.refused(
        "members that would not learn of this change (%s) could promote a new primary, and writes would be lost; start the members that are down, or stop all of these members permanently and run `quorate node remove --force` for each"
            .formatted(membership.names(rivals)));
  }
}
