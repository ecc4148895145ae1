package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.raft.GroupSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a promotion may proceed, and which member it promotes. All decisions are pure
 * functions of the request and the members' states; {@link PromotionExecutor} carries them out. A
 * rejection is thrown as a {@code RequestException}.
 *
 * @param modeChange the mode of the next epoch, or null to keep the current mode
 */
record PromotionPlanner(Promotion request, @Nullable ReplicationModeChange modeChange) {
  /**
   * The maximum lag, in entries, at which a replica may be promoted. Writes are unavailable while
   * the target fetches the missing entries.
   */
  static final long MAX_LAG = 1000;

  /** The action to take after a promotion attempt: finish or retry. */
  sealed interface Step {}

  /**
   * The decision that the promotion is complete and needs no further attempt.
   *
   * @param remark sentences to append to the result message, or an empty string
   */
  record Finish(String remark) implements Step {}

  /**
   * The decision to make another promotion attempt.
   *
   * @param target the ID of the member to promote, which may differ from the requested one
   * @param lastRejection the reason why the previous target was rejected, or an empty string
   */
  record Retry(String target, String lastRejection) implements Step {}

  /**
   * The state of the cluster before the first promotion attempt, which later attempts use as their
   * baseline.
   *
   * @param formerLeader the name of the leader before the promotion
   * @param requestedPrimary the name of the requested primary, or an empty string if the members
   *     will elect a leader
   * @param responders the IDs of the members that responded to the first query
   */
  record Plan(String formerLeader, String requestedPrimary, Set<String> responders) {}

  /** Returns the id of the member to promote. */
  static String chooseTarget(MemberStates states, Promotion request, boolean elected) {
    if (request.kind() == Promotion.Kind.RECOVER && !states.usesElections()) {
      throw RequestException.refused(
          "recovery applies only to clusters that elect their leader, but this cluster has a fixed primary, %s; use `quorate failover` instead"
              .formatted(states.name(states.leader())));
    }
    String node = request.node();
    if (node.isEmpty()) {
      String leader = states.leader();
      // If leaders are elected before or after the promotion, prefer the current leader.
      if (elected || states.usesElections()) {
        return states.byId().containsKey(leader) ? leader : states.best().getNodeId();
      }
      return states.byId().values().stream()
          .filter(reply -> !reply.getNodeId().equals(leader))
          .max(
              Comparator.comparing(
                      (PromotionStepReply reply) -> reply.getIneligibleReason().isEmpty())
                  .thenComparing(MemberStates::end))
          .orElseThrow(() -> unreachable(states, "no replica is reachable"))
          .getNodeId();
    }
    List<GroupSpec.Member> named = findMembers(states, node);
    if (named.size() != 1) {
      throw RequestException.invalid(
          (named.isEmpty() ? "no member is named " + node : "several members are named " + node)
              + "; the members are "
              + states.names(states.group().peers().stream().map(GroupSpec.Member::id).toList()));
    }
    String id = named.getFirst().id();
    if (!states.byId().containsKey(id)) {
      throw unreachable(states, node + " is unreachable; start it, or choose another replica");
    }
    return id;
  }

  /**
   * Returns the error for a target that did not respond. A primary that reaches no replica may have
   * faulty peer connections itself, so it reports itself as unavailable, and the client tries
   * another member.
   */
  private static RequestException unreachable(MemberStates states, String message) {
    boolean alone =
        states.byId().keySet().equals(Set.of(states.leader())) && states.group().peers().size() > 1;
    return alone && !states.usesElections() && !states.isAnySealed()
        ? RequestException.unavailable(
            "%s. The primary %s reaches no replica's gRPC port; if a replica is running, send the request to it"
                .formatted(message, states.name(states.leader())))
        : RequestException.refused(message + PromotionErrorBuilder.recoveryAdvice(states));
  }

  /**
   * Plans the first promotion attempt. No member's log has been frozen yet, so any obstacle simply
   * causes the request to be rejected.
   *
   * @param first the members' states at the first query
   * @param states the members' states after the target has had time to catch up
   */
  Plan plan(MemberStates first, MemberStates states, String target, boolean elected) {
    Set<String> responders = Set.copyOf(first.byId().keySet());
    if (!states.byId().keySet().containsAll(responders)) {
      throw RequestException.refused(
          "a member stopped responding while %s was catching up; try again"
              .formatted(states.name(target)));
    }
    if (!elected) {
      checkMayLeaveConsensus(states);
    }
    checkMembers(states, elected);
    // Even if the target is already the primary, promote it again if an earlier promotion left a
    // member's log frozen. Only a completed promotion unfreezes that log.
    if (isComplete(states, target, elected) && !states.isAnySealed()) {
      throw elected
          ? new ElectedLeaderException(request.node().isEmpty() ? "" : target)
          : RequestException.refused(states.name(target) + " is already the primary");
    }
    if (states.isStuck(target)) {
      throw RequestException.refused(
          "a membership change is in progress and only %s has the newest log, so the other members must elect a leader first. %s"
              .formatted(
                  states.name(states.firstPrimary(target)), PromotionCoordinator.WITNESS_ADVICE));
    }
    Optional<String> rejection =
        elected ? Optional.empty() : rejectionReason(states, target, request.dryRun());
    if (rejection.isPresent()) {
      throw RequestException.refused(rejection.get());
    }
    if (!request.dryRun() && !elected && lacksEntries(first, states, target)) {
      throw RequestException.refused(
          "%1$s has not received the latest entries of %2$s; repair their connection or choose another replica, or stop %2$s and run `quorate failover --dry-run`"
              .formatted(states.name(target), states.name(states.leader())));
    }
    if (!request.dryRun() && !states.loss().isNone() && !request.acceptLoss()) {
      throw RequestException.refused(
          describePlan(states, target, elected)
              + ". To accept the loss, repeat with --accept-loss (accept_loss)");
    }
    return new Plan(states.name(states.leader()), elected ? "" : states.name(target), responders);
  }

  /** Describes the planned promotion and, for a recovery, the voters that will result. */
  String describePlan(MemberStates states, String target, boolean elected) {
    return states.describePlan(target, elected)
        + describeVoters(states, states.nextVoters(states.firstPrimary(target)));
  }

  /** Returns the sentences about the resulting voters, which only a recovery prints. */
  String describeVoters(MemberStates before, Set<String> voters) {
    return request.kind() == Promotion.Kind.RECOVER ? before.describeVoters(voters) : "";
  }

  /**
   * Decides how to continue after a promotion attempt. The members' logs may be frozen by now, so
   * if the target is no longer suitable, another member is promoted instead of failing the request.
   *
   * @param last the attempt that has just been made
   * @param unsealedReason the reason why the target did not freeze its log before the last epoch
   *     started, or empty if it did
   */
  Step nextStep(
      Plan plan,
      Retry last,
      MemberStates states,
      boolean elected,
      Optional<String> unsealedReason) {
    String target = last.target();
    checkMembers(states, elected);
    if (isComplete(states, target, elected)) {
      if (!elected
          && !states.name(target).equals(plan.requestedPrimary())
          && !isAcceptableLeader(states, plan.formerLeader())) {
        throw RequestException.unavailable(last.lastRejection());
      }
      return new Finish("");
    }
    Optional<String> rejection =
        elected
            ? Optional.empty()
            : rejectionReason(states, target, false).or(() -> unsealedReason);
    Retry next = last;
    if (rejection.isPresent()) {
      // The requested member cannot be promoted, but the member with the most up-to-date log is
      // already accepting writes. Do not start another attempt.
      if (states.acceptsWrites(states.leader())) {
        if (!isAcceptableLeader(states, plan.formerLeader())) {
          throw RequestException.unavailable(rejection.get());
        }
        return new Finish(". " + rejection.get());
      }
      // Promote the best available member instead, because the cluster would otherwise be left
      // without a primary.
      next = new Retry(states.firstPrimary(""), rejection.get());
    }
    // Do not risk losing more data than the operator agreed to. The operator's consent was based
    // on the members that responded before the promotion began.
    if (!states.loss().isNone()
        && !(request.acceptLoss() && states.byId().keySet().containsAll(plan.responders()))) {
      throw RequestException.refused("too few members are reachable to continue without data loss");
    }
    return next;
  }

  /**
   * Refuses to leave consensus mode while any responding member has {@code etcd.enabled}. The
   * replicated setting would not suffice, because it follows the leader during a rolling restart.
   */
  static void checkMayLeaveConsensus(MemberStates states) {
    List<String> enabled =
        states.byId().values().stream()
            .filter(PromotionStepReply::getEtcdEnabled)
            .map(PromotionStepReply::getNodeId)
            .toList();
    if (states.isConsensus() && !enabled.isEmpty()) {
      throw RequestException.refused(
          "%s; remove etcd.enabled from %s and restart before changing the mode"
              .formatted(EtcdSettings.NEEDS_CONSENSUS, states.names(enabled)));
    }
  }

  private static void checkMembers(MemberStates states, boolean elected) {
    if (!elected && !states.witnesses().isEmpty()) {
      throw RequestException.refused(
          "%s is a witness and stores no data, so it cannot be a replica; remove it first with `quorate node remove`"
              .formatted(states.names(states.witnesses())));
    }
    states.checkHasData();
    states.checkConflicts();
  }

  private boolean isComplete(MemberStates states, String target, boolean elected) {
    return states.latestInSyncSet().elected() == elected
        && states.usesElections() == elected
        && (elected
            ? !states.leader().isEmpty()
            : states.leader().equals(target) && states.acceptsWrites(target))
        && (modeChange == null || modeChange.isRecordedIn(states));
  }

  /** Returns whether the members will elect their leader after this promotion. */
  static boolean isElected(Promotion request, MemberStates states) {
    return switch (request.kind()) {
      case ELECT, RECOVER -> true;
      case APPOINT -> false;
      case REPLACE -> states.usesElections();
    };
  }

  static List<GroupSpec.Member> findMembers(MemberStates states, String node) {
    return states.group().peers().stream()
        .filter(
            peer -> peer.id().equals(node) || peer.name().equals(node) || peer.grpc().equals(node))
        .toList();
  }

  /**
   * Returns whether the promotion can finish with the current leader, which is possible only if the
   * request did not name a member to promote.
   */
  private boolean isAcceptableLeader(MemberStates states, String formerLeader) {
    return request.node().isEmpty()
        && !states.latestInSyncSet().elected()
        && (request.kind() == Promotion.Kind.APPOINT
            || !states.name(states.leader()).equals(formerLeader));
  }

  /**
   * Returns the reason why the target cannot be promoted, or empty if it can. A dry run ignores
   * replication lag, because the target usually catches up before the actual promotion.
   */
  private static Optional<String> rejectionReason(
      MemberStates states, String target, boolean isPlan) {
    return unfitReason(states, target)
        .or(() -> isPlan ? Optional.empty() : lagReason(states, target));
  }

  /**
   * Returns the reason why the member to promote cannot accept writes. Returns empty if the member
   * can accept writes, or if no other member would be a better choice.
   */
  private static Optional<String> unfitReason(MemberStates states, String target) {
    return Optional.ofNullable(states.byId().get(target))
        .filter(successor -> !successor.getIneligibleReason().isEmpty())
        // Never reject the current leader, because it may be the only possible primary.
        .filter(successor -> !target.equals(states.leader()))
        .filter(successor ->
            states.byId().values().stream()
                .anyMatch(other -> other.getIneligibleReason().isEmpty()))
        .map(successor ->
            "%s cannot be the primary: %s"
                .formatted(successor.getName(), successor.getIneligibleReason()));
  }

  /**
   * Returns a reason to reject the switchover if replacing the running primary with the target
   * would interrupt writes for too long, and empty otherwise.
   */
  private static Optional<String> lagReason(MemberStates states, String target) {
    if (states.acceptsWrites(states.leader()) && !states.byId().containsKey(target)) {
      return Optional.of(states.name(target) + " is no longer responding");
    }
    long missing = lagOf(states, target);
    return missing <= MAX_LAG
        ? Optional.empty()
        : Optional.of(
            "%s is %,d entries behind %s; promote it after it has caught up (see `quorate replication status`), or choose another node"
                .formatted(states.name(target), missing, states.best().getName()));
  }

  /**
   * Returns whether the target still lacks entries that a responding primary had at the first
   * query, and that the next epoch must keep. Sealing that primary would then stop writes without
   * letting the target take over.
   */
  static boolean lacksEntries(MemberStates first, MemberStates now, String target) {
    String primary = first.leader();
    PromotionStepReply successor = now.byId().get(target);
    if (successor == null
        || target.equals(primary)
        || !first.byId().containsKey(primary)
        || first.latestInSyncSet().elected()
        || first.isAnySealed()) {
      return false;
    }
    // If the primary is neither working nor needed, another replica can pass the entries on.
    return (first.acceptsWrites(primary) || !first.isQuorumWithoutLeader())
        && MemberStates.end(successor)
                .compareTo(MemberStates.end(first.withoutUnreplicatedTail(target).best()))
            < 0;
  }

  /**
   * Returns how many entries the target is behind the running primary, or 0 if no primary is
   * running or the target did not respond.
   */
  static long lagOf(MemberStates states, String target) {
    PromotionStepReply successor = states.byId().get(target);
    return successor == null || !states.acceptsWrites(states.leader())
        ? 0
        : states.best().getLastIndex() - successor.getLastIndex();
  }
}
