package io.quorate.server.cluster.membership;

import io.quorate.server.cluster.membership.MembershipChanger.Target;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a learner can be promoted to voter, and computes the resulting configuration.
 * This class changes no state.
 */
final class LearnerPromotionCheck {
  private LearnerPromotionCheck() {}

  /**
   * The result of a promotion check: either the new configuration, or the reason why the promotion
   * must wait.
   */
  sealed interface Verdict {
    record Approved(Target target) implements Verdict {}

    record Deferred(String reason) implements Verdict {}
  }

  /**
   * Checks whether the learner can be promoted to voter now. Runs on the leader and blocks for up
   * to two seconds.
   */
  static Verdict of(Membership membership, String learner, PeerHealth health) {
    Optional<PeerAddress> found =
        membership.peer(learner).filter(peer -> membership.learners().contains(peer.id()));
    if (found.isEmpty()) {
      return new Verdict.Deferred(learner + " is not a learner of this group");
    }
    PeerAddress peer = found.get();
    if (!health.isResponsive(learner)) {
      return new Verdict.Deferred(peer.name() + " is not responding to the leader");
    }
    if (!health.isCaughtUp(learner)) {
      return new Verdict.Deferred(
          peer.name() + " is " + health.lagEntries(learner) + " entries behind");
    }
    Optional<PeerAddress> sameNameVoter =
        membership.peers().stream()
            .filter(other ->
                membership.voters().contains(other.id()) && other.name().equals(peer.name()))
            .findFirst();
    Set<String> replaced = sameNameVoter.map(PeerAddress::id).map(Set::of).orElse(Set.of());
    Target target = Target.without(membership, replaced).plusVoter(peer);
    // If the learner replaces a dead voter, the two share an address. Responses that appear to
    // come from that voter must therefore not count toward a majority.
    Optional<String> quorumProblem = missingQuorumReason(membership, target, health, replaced);
    if (quorumProblem.isPresent()) {
      return new Verdict.Deferred(quorumProblem.get());
    }
    // Query the learner's applied index last, because this requires a network request.
    if (!health.hasApplied(learner)) {
      return new Verdict.Deferred(
          peer.name() + " has not confirmed yet that its state is up to date");
    }
    return sameNameVoter
        .flatMap(health::replacementBlocker)
        .<Verdict>map(Verdict.Deferred::new)
        .orElseGet(() -> new Verdict.Approved(target));
  }

  /**
   * Returns the reason why a configuration change could not commit now. Returns empty if the leader
   * is in contact with a majority of both the old and the new voters, not counting the peers in
   * {@code excluded}.
   */
  static Optional<String> missingQuorumReason(
      Membership before, Target target, PeerHealth health, Set<String> excluded) {
    Set<String> after = new HashSet<>();
    target.voters().forEach(voter -> after.add(voter.id()));
    Set<String> all = new HashSet<>(after);
    all.addAll(before.voters());
    all.removeAll(excluded);
    Set<String> responsive = health.responsivePeers(all);
    if (!before.isMajority(responsive)) {
      return Optional.of("the leader is not in contact with a majority of the voters");
    }
    return new Membership(after, Set.of(), Set.of(), target.voters()).isMajority(responsive)
        ? Optional.empty()
        : Optional.of(
            "after the change, the leader would not be in contact with a majority of the voters");
  }
}
