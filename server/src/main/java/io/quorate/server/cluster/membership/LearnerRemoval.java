package io.quorate.server.cluster.membership;

import io.quorate.command.ReplicaSet;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums;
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
final class LearnerRemoval {
  private LearnerRemoval() {}

  /**
   * Throws {@code RequestException} if the members that would not learn of the removal could
   * promote a new primary.
   */
  static void check(Replicator replicator, PeerHealth health, String id) {
    Set<String> rivals = possibleRivals(replicator, health, Set.of(id));
    if (!rivals.isEmpty()) {
      throw rejection(replicator.membership(), rivals);
    }
  }

  /**
   * Returns the IDs of the learners to remove when this peer is added: those that have its name or
   * address and are permanently gone. Blocks for up to one second per unresponsive member.
   *
   * @throws RequestException if the members that would not learn of the change could promote a new
   *     primary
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
    // Remove them in one change, because a removed member can no longer be probed.
    replaced.addAll(rivals);
    return replaced;
  }

  /**
   * Returns the members that would not learn of this removal if they are enough to promote a new
   * primary, and an empty set otherwise.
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
            .filter(
                id ->
                    leaving.contains(id)
                        || membership.peer(id).isEmpty()
                        || !health.isResponsive(id))
            .collect(Collectors.toSet());
    return Quorums.canStartEpoch(List.of(now), unaware) ? unaware : Set.of();
  }

  private static RequestException rejection(Membership membership, Set<String> rivals) {
    return RequestException.refused(
        "members that would not learn of this change (%s) could promote a new primary, and writes would be lost; start the members that are down, or stop all of these members permanently and run `quorate node remove --force` for each"
            .formatted(membership.names(rivals)));
  }
}
