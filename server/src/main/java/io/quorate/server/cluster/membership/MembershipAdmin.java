package io.quorate.server.cluster.membership;

import io.quorate.command.Command.ForgetNode;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.Proposals;
import io.quorate.server.cluster.membership.Reconfiguration.Target;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What operators can do to the membership, on the leader. Blocks until it is done or the deadline
 * passes.
 */
public final class MembershipAdmin {
  private final Replicator replicator;
  private final Reconfiguration reconfiguration;
  private final Registration registration;
  private final MembershipReconciler steward;
  private final PeerHealth health;
  private final Proposals proposals;

  public MembershipAdmin(
      Replicator replicator,
      Reconfiguration reconfiguration,
      Registration registration,
      MembershipReconciler steward,
      PeerHealth health,
      Proposals proposals) {
    this.replicator = replicator;
    this.reconfiguration = reconfiguration;
    this.registration = registration;
    this.steward = steward;
    this.health = health;
    this.proposals = proposals;
  }

  /**
   * The running, empty node at this address becomes a member.
   *
   * @param wanted voter or learner; a node that is configured as a witness becomes that
   */
  public MembershipReply add(String address, String wanted, Deadline deadline) {
    long start = System.nanoTime();
    Reconfiguration.requireLeader(replicator);
    if (wanted.equals("voter")) {
      requireVotes();
    }
    Identity peer =
        health
            .hello(address)
            .orElseThrow(
                () ->
                    RequestException.refused(
                        "nobody answers at " + address + "; start the node there first"))
            .getSelf();
    registration.checkVotes(peer);
    String as = peer.getIntended().equals("witness") ? "witness" : wanted;
    if (!peer.getCluster().equals(health.cluster())) {
      throw RequestException.refused(
          "%s at %s is configured for cluster \"%s\", this is cluster \"%s\"; correct its configuration and start it again"
              .formatted(peer.getName(), address, peer.getCluster(), health.cluster()));
    }
    String group = GroupSpec.of(peer.getGroup()).groupId();
    if (!group.isEmpty() && !group.equals(replicator.groupId())) {
      throw RequestException.refused(
          peer.getName()
              + " at "
              + address
              + " belongs to another group ("
              + group
              + "); move its data directory aside first, and keep it: it may be the last copy of"
              + " that group");
    }
    String id = peer.getNodeId();
    if (isNoMember(id)) {
      if (registration.isRemoved(id)) {
        throw RequestException.refused(JoinService.removed(peer.getName()));
      }
      JoinService.checkPlace(replicator, peer, health);
      steward.expect(
          new PeerAddress(id, peer.getName(), peer.getGrpc(), peer.getRaft(), peer.getHttp()));
      Waits.result(
          registration.put(peer, as), deadline, Outcome.UNKNOWN, "registering " + peer.getName());
      if (!Waits.until(() -> !isNoMember(id), deadline)) {
        throw RequestException.timeout(
            Outcome.UNKNOWN,
            peer.getName()
                + " has not joined yet; it asks for admission by itself once it reaches the leader"
                + steward.setback(id).map(reason -> "; last: " + reason).orElse(""));
      }
    } else if (!as.equals("witness")) {
      intend(id, as, deadline);
    }
    if (!as.equals("learner")) {
      if (!hasCaughtUp(id, deadline)) {
        throw RequestException.timeout(
            Outcome.UNKNOWN,
            peer.getName()
                + " is a learner and gets its vote by itself once it has caught up"
                + steward.setback(id).map(reason -> "; last: " + reason).orElse(""));
      }
      steward.promoteNow(id, deadline);
    }
    return reply(peer.getName(), start, peer.getName() + " is a " + as);
  }

  /** The learner becomes a voter as soon as it has caught up. */
  public MembershipReply promote(PeerAddress peer, Deadline deadline) {
    long start = System.nanoTime();
    Reconfiguration.requireLeader(replicator);
    requireVotes();
    intend(peer.id(), "voter", deadline);
    var _ = hasCaughtUp(peer.id(), deadline); // if not, it is refused with the reason
    steward.promoteNow(peer.id(), deadline);
    return reply(peer.name(), start, peer.name() + " is a voter");
  }

  private boolean hasCaughtUp(String id, Deadline deadline) {
    return Waits.until(
        () -> isVoter(id) || (health.isCaughtUp(id) && health.hasApplied(id)), deadline);
  }

  /**
   * The voter becomes a learner and will not be promoted again by itself. The leader must have
   * handed over before.
   */
  public MembershipReply demote(PeerAddress peer, boolean force, Deadline deadline) {
    long start = System.nanoTime();
    Reconfiguration.requireLeader(replicator);
    intend(peer.id(), "learner", deadline);
    reconfiguration.change(
        "Demoting " + peer.name(),
        deadline,
        membership -> {
          if (!membership.voters().contains(peer.id())) {
            return Optional.empty();
          }
          Target target = Target.without(membership, Set.of(peer.id())).plusLearner(peer);
          check(membership, target, force);
          return Optional.of(target);
        });
    return reply(peer.name(), start, peer.name() + " is a learner");
  }

  /** The peer leaves the group. The leader must have handed over before. */
  public MembershipReply remove(PeerAddress peer, boolean force, Deadline deadline) {
    long start = System.nanoTime();
    Reconfiguration.requireLeader(replicator);
    // If this leader dies half-way, the next one must know that it was a member.
    registration.recordMembers(deadline);
    reconfiguration.change(
        "Removing " + peer.name(),
        deadline,
        membership -> {
          if (membership.peer(peer.id()).isEmpty()) {
            return Optional.empty();
          }
          Target target = Target.without(membership, Set.of(peer.id()));
          check(membership, target, force);
          if (!force) {
            LearnerRemoval.check(replicator, health, peer.id());
          }
          return Optional.of(target);
        });
    Waits.result(
        proposals.propose(new ForgetNode(peer.id(), true)),
        deadline,
        Outcome.UNKNOWN,
        "forgetting " + peer.name());
    return reply(
        peer.name(),
        start,
        peer.name() + " is not a member any more; to add it again, move its data directory aside");
  }

  private void requireVotes() {
    if (replicator.replicas().isPresent()) {
      throw RequestException.refused(
          replicator.membership().nameOf(replicator.self())
              + " is the primary of this cluster, and the others are its replicas: none of them"
              + " votes; add one as a learner");
    }
  }

  /** Writes would wait for a replica that nobody has started. */
  private void requireEnough(Target target) {
    Optional<ReplicaSet> replicas =
        replicator
            .replicas()
            .filter(
                now ->
                    Stream.of(target.voters(), target.learners())
                            .flatMap(Collection::stream)
                            .filter(peer -> now.members().contains(peer.id()))
                            .count()
                        < now.rule());
    if (replicas.isPresent()) {
      throw RequestException.refused(
          "mode %s wants every write on %d members: without it no write is taken until another replica has joined. Add that first, or start the primary with replication.mode async; with force it is removed nevertheless"
              .formatted(replicas.get().mode(), replicas.get().rule()));
    }
  }

  private void check(Membership membership, Target target, boolean force) {
    if (target.voters().isEmpty()) {
      throw RequestException.refused("it is the last voter: without it there is no cluster");
    }
    if (target.voters().stream().noneMatch(voter -> voter.id().equals(replicator.self()))) {
      throw RequestException.refused(
          "the leader must hand leadership over before it leaves the voters");
    }
    if (!force) {
      requireEnough(target);
      LearnerPromotion.silentMajority(membership, target, health, Set.of())
          .ifPresent(
              silent -> {
                throw RequestException.refused(silent + "; with force it is tried nevertheless");
              });
    }
  }

  private void intend(String id, String intended, Deadline deadline) {
    registration
        .intend(id, intended)
        .ifPresent(
            logged -> Waits.result(logged, deadline, Outcome.UNKNOWN, "recording the intention"));
  }

  private boolean isNoMember(String id) {
    return replicator.membership().peer(id).isEmpty();
  }

  private boolean isVoter(String id) {
    return replicator.membership().voters().contains(id);
  }

  private MembershipReply reply(String node, long start, String message) {
    Membership membership = replicator.membership();
    return MembershipReply.newBuilder()
        .setNode(node)
        .addAllVoters(membership.voters().stream().map(membership::nameOf).sorted().toList())
        .addAllLearners(membership.learners().stream().map(membership::nameOf).sorted().toList())
        .setTookMs(Duration.ofNanos(System.nanoTime() - start).toMillis())
        .setMessage(message)
        .build();
  }
}
