package io.quorate.server.cluster.membership;

import io.quorate.command.Command.ForgetNode;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.CommandProposer;
import io.quorate.server.cluster.membership.LearnerPromotionCheck.Verdict;
import io.quorate.server.cluster.membership.MembershipChanger.Target;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the operator commands that add, promote, demote and remove members. They run on the
 * leader and block until the change completes or the deadline passes.
 */
public final class MembershipAdmin {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipAdmin.class);

  private final Replicator replicator;
  private final MembershipChanger reconfiguration;
  private final MemberRegistrar registration;
  private final MembershipReconciler reconciler;
  private final PeerHealth health;
  private final CommandProposer proposals;

  public MembershipAdmin(
      Replicator replicator,
      MembershipChanger reconfiguration,
      MemberRegistrar registration,
      MembershipReconciler reconciler,
      PeerHealth health,
      CommandProposer proposals) {
    this.replicator = replicator;
    this.reconfiguration = reconfiguration;
    this.registration = registration;
    this.reconciler = reconciler;
    this.health = health;
    this.proposals = proposals;
  }

  /**
   * Adds the node at the given address to the cluster. The node must be running with an empty data
   * directory.
   *
   * @param requestedRole {@code voter}, {@code learner}, {@code standby} or {@code witness}; a node
   *     that is configured as a witness is added as a witness unless a standby is requested
   */
  public MembershipReply add(String address, String requestedRole, Deadline deadline) {
    long start = System.nanoTime();
    MembershipChanger.requireLeader(replicator);
    if (requestedRole.equals("voter")) {
      requireVotingReplicas();
    }
    Identity peer =
        health
            .hello(address)
            .orElseThrow(() ->
                RequestException.refused(
                    "no response from %s; check that the node is running and that this is its gRPC port, and look for TLS errors in its log"
                        .formatted(address)))
            .getSelf();
    registration.checkWitness(peer);
    String role = intendedRole(peer, requestedRole);
    if (!peer.getCluster().equals(health.cluster())) {
      throw RequestException.refused(
          "%s at %s is configured for cluster \"%s\", but this is cluster \"%s\"; correct its configuration and restart it"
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
              + "); move its data directory aside first, but keep it, because it may be the last"
              + " copy of that group's data");
    }
    String id = peer.getNodeId();
    if (isNonMember(id)) {
      if (registration.isRemoved(id)) {
        throw RequestException.refused(JoinService.removedMessage(peer.getName()));
      }
      JoinService.checkReplacement(replicator, peer, health);
      reconciler.expect(PeerAddress.of(peer));
      try {
        BlockingWaits.result(
            registration.register(peer, role),
            deadline,
            Outcome.UNKNOWN,
            "registering " + peer.getName());
      } catch (RequestException e) {
        throw incomplete(peer.getName() + " may still join, but its role was not recorded", e);
      }
      if (!BlockingWaits.until(() -> !isNonMember(id), deadline)) {
        throw RequestException.timeout(
            Outcome.UNKNOWN,
            peer.getName()
                + " has not joined yet; it will send a join request automatically once it reaches"
                + " the leader"
                + reconciler
                    .pendingReason(id)
                    .map(reason -> "; last status: " + reason)
                    .orElse(""));
      }
    } else if (role.equals("learner") && isVoter(id)) {
      throw RequestException.refused(
          "%1$s is a voter; to make it a learner, run `quorate node demote %1$s`"
              .formatted(peer.getName()));
    } else if (!role.equals("witness")) {
      setIntendedRole(id, role, deadline);
    }
    if (!role.equals("learner")) {
      if (!awaitCaughtUp(id, deadline)) {
        throw RequestException.timeout(
            Outcome.UNKNOWN,
            peer.getName()
                + " is a learner and will be promoted to voter automatically once it has caught up"
                + reconciler
                    .pendingReason(id)
                    .map(reason -> "; last status: " + reason)
                    .orElse(""));
      }
      promoteIntendedVoter(id, deadline);
    }
    String description =
        requestedRole.equals("standby")
            ? "standby (%s); it receives reads unless its reads.weight is 0".formatted(role)
            : role;
    return reply(peer.getName(), start, peer.getName() + " is a " + description);
  }

  /** Returns the role to register for a new node: voter, learner or witness. */
  private String intendedRole(Identity peer, String requested) {
    boolean isWitness = peer.getIntendedRole().equals("witness");
    if (requested.equals("witness") && !isWitness) {
      throw RequestException.refused(
          peer.getName() + " is not configured as a witness; restart it with node.role: witness");
    }
    if (!requested.equals("standby")) {
      return isWitness ? "witness" : requested;
    }
    if (isWitness) {
      throw RequestException.refused(
          peer.getName()
              + " is configured as a witness, which has no data and cannot be a standby");
    }
    return replicator.replicas().isPresent() ? "learner" : "voter";
  }

  /**
   * Promotes a learner to voter as soon as it has caught up. A refusal leaves its intended role
   * unchanged, so that it is not promoted automatically later.
   */
  public MembershipReply promote(PeerAddress peer, Deadline deadline) {
    long start = System.nanoTime();
    MembershipChanger.requireLeader(replicator);
    requireVotingReplicas();
    registration.requireNotWitness(peer.id());
    retryWhileRefused(() -> requirePromotable(peer.id()), deadline);
    setIntendedRole(peer.id(), "voter", deadline);
    promoteIntendedVoter(peer.id(), deadline);
    return reply(peer.name(), start, peer.name() + " is a voter");
  }

  private void requirePromotable(String id) {
    Membership membership = replicator.membership();
    if (!membership.voters().contains(id)
        && LearnerPromotionCheck.of(membership, id, health)
            instanceof Verdict.Deferred(var reason)) {
      throw RequestException.refused(reason);
    }
  }

  /**
   * Repeats a step of a promotion until it is no longer refused, or the deadline has passed. A
   * learner can pass one check and fail the next, for example while it restarts its Raft member.
   */
  private static void retryWhileRefused(Runnable step, Deadline deadline) {
    BooleanSupplier succeeds =
        () -> {
          try {
            step.run();
            return true;
          } catch (RequestException e) {
            if (e.error().getCode() != ErrorCode.REFUSED) {
              throw e;
            }
            return false;
          }
        };
    if (!BlockingWaits.until(succeeds, deadline)) {
      step.run();
    }
  }

  /**
   * Promotes a learner whose intended role has been recorded. A failure has an unknown outcome,
   * because the reconciler keeps trying.
   */
  private void promoteIntendedVoter(String id, Deadline deadline) {
    try {
      retryWhileRefused(() -> reconciler.promoteNow(id, deadline), deadline);
    } catch (RequestException e) {
      String name = replicator.membership().nameOf(id);
      throw incomplete(
          name + " is still a learner, and will be promoted to voter automatically", e);
    }
  }

  /** Returns the error for a step that failed after an earlier step of its command took effect. */
  private static RequestException incomplete(String progress, RequestException failure) {
    if (failure.error().getOutcome() != Outcome.NOT_APPLIED) {
      return failure;
    }
    return RequestException.of(
        ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, progress + ": " + failure.error().getMessage());
  }

  private boolean awaitCaughtUp(String id, Deadline deadline) {
    return BlockingWaits.until(
        () -> isVoter(id) || (health.isCaughtUp(id) && health.hasApplied(id)), deadline);
  }

  /**
   * Demotes a voter to learner and prevents its automatic promotion. To demote the leader, the
   * caller must transfer leadership first.
   */
  public MembershipReply demote(PeerAddress peer, boolean force, Deadline deadline) {
    long start = System.nanoTime();
    MembershipChanger.requireLeader(replicator);
    registration.requireNotWitness(peer.id());
    var recorded = new AtomicBoolean();
    try {
      reconfiguration.change(
          "demoting " + peer.name(),
          deadline,
          membership -> {
            Optional<Target> target =
                membership.voters().contains(peer.id())
                    ? Optional.of(Target.without(membership, Set.of(peer.id())).plusLearner(peer))
                    : Optional.empty();
            target.ifPresent(demoted -> check(membership, demoted, force));
            // Record the intended role first. Otherwise the background reconciler would promote the
            // demoted peer to voter again.
            setIntendedRole(peer.id(), "learner", deadline);
            recorded.set(true);
            return target;
          });
    } catch (RequestException e) {
      String progress = peer.name() + " is still a voter, but its intended role is now learner";
      throw recorded.get() ? incomplete(progress, e) : e;
    }
    return reply(peer.name(), start, peer.name() + " is a learner");
  }

  /**
   * Removes a member from the group. To remove the leader, the caller must transfer leadership
   * first.
   */
  public MembershipReply remove(PeerAddress peer, boolean force, Deadline deadline) {
    long start = System.nanoTime();
    MembershipChanger.requireLeader(replicator);
    // First record in the member registry that the peer has finished joining. If this leader fails
    // during the removal, the next leader then treats the peer as removed rather than as still
    // joining.
    registration.recordMembers(deadline);
    reconfiguration.change(
        "removing " + peer.name(),
        deadline,
        membership -> {
          if (membership.peer(peer.id()).isEmpty()) {
            return Optional.empty();
          }
          Target target = Target.without(membership, Set.of(peer.id()));
          check(membership, target, force);
          if (!force) {
            LearnerRemovalCheck.check(replicator, health, peer.id());
          }
          return Optional.of(target);
        });
    try {
      BlockingWaits.result(
          proposals.propose(new ForgetNode(peer.id(), true)),
          deadline,
          Outcome.UNKNOWN,
          "unregistering " + peer.name());
    } catch (RequestException e) {
      // The removal is committed, and the reconciler of any leader unregisters non-members.
      LOG.info("{} was removed, and will be unregistered later: {}", peer.name(), e.getMessage());
    }
    return reply(
        peer.name(),
        start,
        peer.name() + " is no longer a member; to add it again, move its data directory aside");
  }

  private void requireVotingReplicas() {
    if (replicator.replicas().isPresent()) {
      throw RequestException.refused(
          replicator.membership().nameOf(replicator.self())
              + " is the primary of this cluster, and its replicas do not vote; add the node as a"
              + " learner or standby");
    }
  }

  /**
   * Rejects a change that would leave too few members for the write quorum, because writes would
   * block until another replica joined.
   */
  private void requireWriteQuorum(Target target) {
    Optional<ReplicaSet> replicas =
        replicator
            .replicas()
            .filter(now ->
                Stream.of(target.voters(), target.learners())
                        .flatMap(Collection::stream)
                        .filter(peer -> now.members().contains(peer.id()))
                        .count()
                    < now.writeQuorum());
    if (replicas.isPresent()) {
      throw RequestException.refused(
          "mode %s requires every write on %d members, so without this member writes would block until another replica joins. Add a replica first, start the primary with replication.mode async, or use --force to remove it anyway"
              .formatted(replicas.get().mode(), replicas.get().writeQuorum()));
    }
  }

  private void check(Membership membership, Target target, boolean force) {
    if (target.voters().isEmpty()) {
      throw RequestException.refused("cannot remove or demote the last voter");
    }
    if (target.voters().stream().noneMatch(voter -> voter.id().equals(replicator.self()))) {
      throw RequestException.refused(
          "the leader must transfer leadership before it can be removed or demoted");
    }
    if (!force) {
      requireWriteQuorum(target);
      LearnerPromotionCheck.missingQuorumReason(membership, target, health, Set.of())
          .ifPresent(reason -> {
            throw RequestException.refused(reason + "; use --force to try anyway");
          });
    }
  }

  private void setIntendedRole(String id, String intended, Deadline deadline) {
    registration
        .setIntendedRole(id, intended)
        .ifPresent(proposal ->
            BlockingWaits.result(
                proposal, deadline, Outcome.UNKNOWN, "recording the intended role"));
  }

  private boolean isNonMember(String id) {
    return replicator.membership().peer(id).isEmpty();
  }

  private boolean isVoter(String id) {
    return replicator.membership().voters().contains(id);
  }

  /** Describes the membership after a change that began at {@code startNanos}. */
  public MembershipReply reply(String node, long startNanos, String message) {
    Membership membership = replicator.membership();
    return MembershipReply.newBuilder()
        .setNode(node)
        .addAllVoters(membership.voters().stream().map(membership::nameOf).sorted().toList())
        .addAllLearners(membership.learners().stream().map(membership::nameOf).sorted().toList())
        .setDurationMs(Duration.ofNanos(System.nanoTime() - startNanos).toMillis())
        .setMessage(message)
        .build();
  }
}
