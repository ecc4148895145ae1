package io.quorate.server.raft;

import io.quorate.command.ReplicaSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether a restarted primary may serve requests. A replica may have been promoted while
 * the primary was down, and getting no response from a replica does not rule that out. See
 * docs/development/design/primary-replica.md.
 */
public final class EpochConfirmation {
  private EpochConfirmation() {}

  /**
   * Returns a message that names the replicas whose confirmation a restarted primary still needs,
   * or empty if the primary may serve requests.
   *
   * <p>The primary waits until the replicas that have not confirmed are too few to have promoted
   * another node without data loss. At least one replica must always confirm, even in async mode,
   * where no promotion is guaranteed to be lossless.
   *
   * @param self the primary's peer id
   * @param inDoubt the in-sync sets that may currently be in effect; empty if leaders are elected
   * @param confirmed the members that have accepted this primary's appends since its restart
   */
  public static Optional<String> waitingFor(
      String self, Membership membership, List<ReplicaSet> inDoubt, Set<String> confirmed) {
    Set<String> unresponsive =
        membership.learners().stream()
            .filter(id -> !confirmed.contains(id))
            .collect(Collectors.toSet());
    if (inDoubt.isEmpty()
        || unresponsive.isEmpty()
        || (!confirmed.isEmpty()
            && inDoubt.stream().allMatch(set -> isOutvoted(unresponsive, set)))) {
      return Optional.empty();
    }
    String name = membership.nameOf(self);
    return Optional.of(
        "%s has restarted and is waiting for replicas to confirm that it is still the primary; no response from %s. Start the missing replicas. If you are sure that none of them was promoted, run `quorate failover --to %s --accept-loss`"
            .formatted(name, membership.names(unresponsive), name));
  }

  /**
   * Returns whether the unresponsive members are too few to have promoted a new primary on their
   * own. Members that were removed from the cluster can never respond, so they are not counted.
   */
  private static boolean isOutvoted(Set<String> unresponsive, ReplicaSet set) {
    Set<String> others = new HashSet<>(set.members());
    others.removeAll(unresponsive);
    return QuorumCalculator.isReadConfirmed(set, others);
  }
}
