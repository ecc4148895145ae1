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
 * Whether learners may leave the configuration: the rules, without effects. A primary gives up a
 * replica that has left, and sends it nothing more. That replica and the silent ones must be too
 * few to take over, or two sides would take writes.
 */
final class LearnerRemoval {
  private LearnerRemoval() {}

  /** Throws RequestException when members could take over that would not know of the removal. */
  static void check(Replicator replicator, PeerHealth health, String id) {
    Set<String> rivals = rivals(replicator, health, Set.of(id));
    if (!rivals.isEmpty()) {
      throw refusal(replicator.membership(), rivals);
    }
  }

  /**
   * The learners that leave when this peer is added: those of its name or address that are gone.
   * Blocks up to a second for each silent member that it asks.
   *
   * @throws RequestException when members could take over that would not know of it
   */
  static Set<String> replacedBy(Replicator replicator, PeerHealth health, PeerAddress peer) {
    Membership membership = replicator.membership();
    Set<String> gone = new HashSet<>();
    for (PeerAddress other : membership.peers()) {
      if (membership.learners().contains(other.id())
          && peer.hasPlaceOf(other)
          && health.keepsPlace(other).isEmpty()) {
        gone.add(other.id());
      }
    }
    // A wiped member may have helped another one to take over before, which has the newest writes.
    Set<String> rivals = rivals(replicator, health, gone);
    if (!rivals.stream().allMatch(id -> membership.peer(id).filter(health::isWiped).isPresent())) {
      throw refusal(membership, rivals);
    }
    gone.addAll(rivals); // at once: a member that has left has no address to prove it by
    return gone;
  }

  /** The members that would not learn that these are given up; empty unless they can take over. */
  private static Set<String> rivals(Replicator replicator, PeerHealth health, Set<String> leaving) {
    ReplicaSet now = replicator.replicas().orElse(null);
    if (now == null || Collections.disjoint(now.members(), leaving)) {
      return Set.of();
    }
    Membership membership = replicator.membership();
    Set<String> unaware =
        now.members().stream()
            .filter(
                id ->
                    leaving.contains(id) || membership.peer(id).isEmpty() || !health.isInTouch(id))
            .collect(Collectors.toSet());
    return Quorums.mayFound(List.of(now), unaware) ? unaware : Set.of();
  }

  private static RequestException refusal(Membership membership, Set<String> rivals) {
    return RequestException.refused(
        "members that would not learn of the change (%s) could make one of them the primary, and writes would be lost: start those that are down; or stop them all for good, then quorate node remove --force for each"
            .formatted(membership.names(rivals)));
  }
}
