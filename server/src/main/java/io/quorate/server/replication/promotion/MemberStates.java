package io.quorate.server.replication.promotion;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ClusterCodec;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.raft.QuorumCalculator.Loss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The states that the responding members reported during a promotion, and the conclusions that
 * follow from them.
 *
 * @param group the group, including members that did not respond
 * @param byId the replies by peer id; most methods require at least one
 */
record MemberStates(GroupSpec group, Map<String, PromotionStepReply> byId) {
  /** Returns the reply of the member with the most up-to-date log. */
  PromotionStepReply best() {
    return byId.values().stream()
        .max(
            Comparator.comparing(MemberStates::end)
                .thenComparingLong(reply -> reply.getGroup().getEpoch()))
        .orElseThrow();
  }

  /**
   * Returns a copy that omits the members whose removal is recorded in the most up-to-date log, but
   * which a lagging member still lists. A removed member that responded is kept if it may be needed
   * for a quorum.
   */
  MemberStates withoutRemoved() {
    PromotionStepReply best = best();
    GroupSpec newest = GroupSpec.of(best.getGroup());
    if (!newest.epochId().equals(group.epochId())) {
      return this;
    }
    Set<String> counted = new HashSet<>(Set.of(best.getNodeId()));
    inDoubt().forEach(set -> counted.addAll(set.members()));
    Map<String, PromotionStepReply> remaining = new TreeMap<>(byId);
    remaining.keySet().removeIf(id -> newest.peer(id).isEmpty() && !counted.contains(id));
    Map<String, GroupSpec.Member> peers = new TreeMap<>();
    Stream.concat(
            group.peers().stream().filter(peer -> remaining.containsKey(peer.id())),
            newest.peers().stream())
        .forEach(peer -> peers.putIfAbsent(peer.id(), peer));
    return new MemberStates(group.with(List.copyOf(peers.values())), remaining);
  }

  /** Returns whether the responding members suffice for a promotion without the leader. */
  boolean isQuorumWithoutLeader() {
    return QuorumCalculator.canStartEpoch(
        inDoubt(), Sets.difference(byId.keySet(), Set.of(leader())));
  }

  /**
   * Returns a copy without the replies of the appointed primary and of faulty replicas that have
   * entries which no other member has, if the others show that none of these was acknowledged. An
   * epoch that starts from those entries would need such a member to replicate them, which it may
   * be unable to do. Ignoring a reply is as safe as losing it, provided that the remaining members
   * are a quorum.
   *
   * @param target the member to promote, whose reply is always kept
   */
  MemberStates withoutUnreplicatedTail(String target) {
    String leader = leader();
    if (!byId.containsKey(target) || target.equals(leader) || latestInSyncSet().elected()) {
      return this;
    }
    Predicate<String> isPrimary = leader::equals;
    return withoutTailOf(isPrimary.or(id -> isFaulty(id) && !isFaulty(target)))
        .or(() -> withoutTailOf(isPrimary))
        .orElse(this);
  }

  /** Omits the suspects that are ahead of all other members, unless that could lose a write. */
  private Optional<MemberStates> withoutTailOf(Predicate<String> suspect) {
    PromotionStepReply best = without(Sets.filter(byId.keySet(), suspect::test)).best();
    Map<String, PromotionStepReply> ahead =
        Maps.filterValues(byId, reply -> end(reply).compareTo(end(best)) > 0);
    MemberStates rest = without(ahead.keySet());
    String epochId = GroupSpec.of(best.getGroup()).epochId();
    // An omitted member may know of an epoch or a write quorum that the others do not, so the
    // promotion must be lossless in both views.
    boolean lossless =
        ahead.values().stream()
                .allMatch(reply ->
                    GroupSpec.of(reply.getGroup()).epochId().equals(epochId)
                        && highWatermark(reply).compareTo(end(best)) <= 0)
            && QuorumCalculator.canStartEpoch(inDoubt(), rest.byId.keySet())
            && rest.loss().isNone();
    return lossless ? Optional.of(rest) : Optional.empty();
  }

  private boolean isFaulty(String id) {
    String reason = Objects.requireNonNull(byId.get(id)).getIneligibleReason();
    return !reason.isEmpty() && !reason.equals(PromotionParticipant.DRAINED_REASON);
  }

  /**
   * Returns sentences to append to a message if a faulty member other than the target must start
   * the new epoch, or an empty string otherwise.
   */
  String describeFaultyFirstPrimary(String target) {
    String first = firstPrimary(target);
    return first.equals(target) || !isFaulty(first) || acceptsWrites(first) || usesElections()
        ? ""
        : ". %1$s has the newest log and must start the new epoch, but is faulty (%2$s). If the promotion does not complete, repair or restart %1$s, or stop it and run `quorate failover --dry-run` to see what would be lost"
            .formatted(name(first), Objects.requireNonNull(byId.get(first)).getIneligibleReason());
  }

  /**
   * Returns the ID of the member that should be the first primary after the promotion. That member
   * must have the most up-to-date log. Ties are broken in this order: a member with data, the
   * requested target, a member that can accept writes, and the previous primary.
   */
  String firstPrimary(String target) {
    PromotionStepReply best = best();
    Set<String> witnesses = witnesses();
    return byId.values().stream()
        .filter(reply -> end(reply).equals(end(best)))
        .map(PromotionStepReply::getNodeId)
        .max(
            Comparator.comparing((String id) -> !witnesses.contains(id))
                .thenComparing(target::equals)
                .thenComparing(
                    id -> Objects.requireNonNull(byId.get(id)).getIneligibleReason().isEmpty())
                .thenComparing(latestInSyncSet().primary()::equals)
                .thenComparing(best.getNodeId()::equals))
        .orElseThrow();
  }

  /**
   * Returns whether the members can elect a leader directly after a promotion that starts from the
   * given member's log. If not, that member must first serve as a fixed primary.
   */
  boolean canStartWithElection(String firstPrimary) {
    Set<String> voters = new HashSet<>(latestInSyncSet().members());
    voters.add(firstPrimary);
    return QuorumCalculator.canStartWithElection(voters, inDoubt());
  }

  /** Returns whether the given member must serve as a fixed primary before an election. */
  boolean needsTemporaryPrimary(String firstPrimary) {
    return !canStartWithElection(firstPrimary) && loss().isNone();
  }

  /** Returns the members that can count toward the first write quorum of the given primary. */
  Set<String> availableMembers(String firstPrimary) {
    GroupSpec best = GroupSpec.of(best().getGroup());
    Set<String> members = Sets.union(latestInSyncSet().members(), Set.of(firstPrimary));
    return byId.values().stream()
        .filter(reply -> members.contains(reply.getNodeId()) && isPrefix(reply, best))
        .map(PromotionStepReply::getNodeId)
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether the member's applied entries are a prefix of the log that the new primary
   * starts with. If not, the member must first download a snapshot. The new primary can provide
   * that snapshot only after enough other members have joined to form its write quorum.
   */
  private static boolean isPrefix(PromotionStepReply member, GroupSpec best) {
    GroupSpec group = GroupSpec.of(member.getGroup());
    return best.history() == null
        || group.epochId().equals(best.epochId())
        || best.history()
            .forkPoint(group)
            .filter(forkPoint -> highWatermark(member).compareTo(forkPoint) <= 0)
            .isPresent();
  }

  /** Returns the voters of an epoch with elections that starts from the given member's log. */
  Set<String> nextVoters(String firstPrimary) {
    Set<String> voters = new HashSet<>(latestInSyncSet().members());
    voters.add(firstPrimary);
    // After a forced promotion, only the members that took part in it remain voters.
    if (!loss().isNone()) {
      voters.retainAll(byId.keySet());
    }
    return voters;
  }

  /**
   * Returns whether no membership change is pending, that is, whether the applied and the possibly
   * uncommitted in-sync replica sets all have the same members.
   */
  private boolean isMembershipStable() {
    return inDoubt().stream().map(ReplicaSet::members).distinct().count() == 1;
  }

  /**
   * Returns whether the promotion cannot proceed without data loss. This happens if the cluster
   * must start with a fixed primary, but only a witness has the most up-to-date log. A witness
   * stores no data, so it cannot be the primary.
   */
  boolean isStuck(String target) {
    String firstPrimary = firstPrimary(target);
    return needsTemporaryPrimary(firstPrimary) && witnesses().contains(firstPrimary);
  }

  static TermIndex end(PromotionStepReply reply) {
    return new TermIndex(reply.getLastTerm(), reply.getLastIndex());
  }

  private static TermIndex highWatermark(PromotionStepReply reply) {
    return new TermIndex(reply.getHighWatermarkTerm(), reply.getHighWatermarkIndex());
  }

  /** Returns whether the member's log contains entries from its current epoch. */
  static boolean hasEntries(PromotionStepReply reply) {
    return TermHistory.epochOf(reply.getLastTerm()) >= reply.getGroup().getEpoch();
  }

  /**
   * Returns whether the latest epoch has an appointed primary that has appended entries, and no
   * responding member has promised a ballot that keeps it out of that epoch.
   */
  boolean hasAppointedPrimaryStarted() {
    // After a restore, each member writes an entry with the term before the primary's first one.
    return !latestInSyncSet().elected()
        && group.hasTerm(best().getLastTerm())
        && best().getLastTerm() > group.termBefore()
        && byId.values().stream()
            .map(reply -> new Ballot(reply.getPromised().getEpoch(), reply.getPromised().getId()))
            .allMatch(promised -> promised.accepts(Ballot.of(group)));
  }

  /**
   * Returns every in-sync replica set that may be in effect, since the latest changes may not have
   * committed. The sets from the most up-to-date log come first. They are followed by the sets of
   * any later epochs that other members have entered.
   */
  List<ReplicaSet> inDoubt() {
    List<ReplicaSet> known = new ArrayList<>(decoded(best()).toList());
    long last = known.getLast().epoch();
    byId.values().stream()
        .flatMap(MemberStates::decoded)
        .filter(set -> set.epoch() > last)
        .distinct()
        .sorted(Comparator.comparingLong(ReplicaSet::epoch))
        .forEach(known::add);
    return known;
  }

  private static Stream<ReplicaSet> decoded(PromotionStepReply reply) {
    return reply.getInDoubtList().stream().map(ClusterCodec::decode);
  }

  boolean isConsensus() {
    return mode().equals("consensus");
  }

  /** Returns the cluster's replication mode, which a temporary primary does not change. */
  String mode() {
    return pendingMode().orElse(latestInSyncSet().mode());
  }

  /** Returns whether the members elect their leader, or will do so after a temporary primary. */
  boolean usesElections() {
    return latestInSyncSet().elected() || pendingMode().isPresent();
  }

  /** Returns the mode that follows the temporary primary, or empty if there is no such primary. */
  Optional<String> pendingMode() {
    long epoch = latestInSyncSet().epoch();
    return byId.values().stream()
        .map(PromotionStepReply::getGroup)
        .filter(entered -> entered.getEpoch() == epoch)
        .map(entered -> entered.getHistory().getPendingMode())
        .filter(mode -> !mode.isEmpty())
        .findFirst();
  }

  /** Returns the most recent known in-sync set. */
  ReplicaSet latestInSyncSet() {
    return inDoubt().getLast();
  }

  /**
   * Returns the number of members that a write waits for. If leaders are elected, the replication
   * mode may require more than a majority.
   */
  static int writeQuorum(ReplicaSet set) {
    return set.elected() ? Math.max(set.writeQuorum(), set.desiredQuorum()) : set.writeQuorum();
  }

  /**
   * Returns the ID of the primary or the elected leader. Returns an empty string if the cluster
   * uses elections and no responding member is the leader.
   */
  String leader() {
    ReplicaSet last = latestInSyncSet();
    return last.elected()
        ? byId.values().stream()
            .filter(PromotionStepReply::getServing)
            .map(PromotionStepReply::getNodeId)
            .findAny()
            .orElse("")
        : last.primary();
  }

  /** Returns the ids of the witnesses, which vote but store no data. */
  Set<String> witnesses() {
    return byId.values().stream()
        .flatMap(reply -> reply.getWitnessesList().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the ids of the in-sync members that have copied the backup that ends at the given
   * position.
   */
  Set<String> membersWithBackup(TermIndex backup) {
    return byId.values().stream()
        .filter(
            reply -> backup.equals(new TermIndex(reply.getCopiedTerm(), reply.getCopiedIndex())))
        .map(PromotionStepReply::getNodeId)
        .filter(latestInSyncSet().members()::contains)
        .collect(Collectors.toSet());
  }

  /**
   * Throws a {@code RequestException} unless enough members have copied the backup for an in-place
   * restore. The members with the backup must form a write quorum, and the members without it must
   * be too few to form a quorum of their own.
   */
  void checkBackupCopied(TermIndex backup) {
    if (byId.isEmpty() || !loss().isNone() || !isMembershipStable()) {
      throw RequestException.unavailable(
          "too few members are reachable, or a membership change is in progress; try again when all"
              + " members are healthy");
    }
    ReplicaSet known = latestInSyncSet();
    Set<String> copied = membersWithBackup(backup);
    if (copied.size() < known.writeQuorum()
        || !(known.elected() || copied.contains(known.primary()))) {
      throw RequestException.refused(
          "only %d of %s have copied the backup, but the restore requires %d%s"
              .formatted(
                  copied.size(),
                  names(known.members()),
                  known.writeQuorum(),
                  known.elected() ? "" : ", including the primary"));
    }
  }

  boolean acceptsWrites(String id) {
    PromotionStepReply reply = byId.get(id);
    return reply != null && reply.getServing();
  }

  boolean isAnySealed() {
    return byId.values().stream().anyMatch(PromotionStepReply::getSealed);
  }

  /**
   * Throws a {@code RequestException} if the promotion would discard one of two diverged histories.
   */
  void checkConflicts() {
    GroupSpec chosen = GroupSpec.of(best().getGroup());
    for (PromotionStepReply reply : byId.values()) {
      GroupSpec member = GroupSpec.of(reply.getGroup());
      if (!member.epochId().equals(chosen.epochId())
          && (chosen.history() == null
              ? hasEntries(reply)
              : chosen.history().isConflict(member, end(reply)))) {
        throw RequestException.refused(
            "%s and %s have two diverged histories: epochs %d and %d, one of which started with a forced promotion. %s"
                .formatted(
                    best().getName(),
                    reply.getName(),
                    chosen.epoch(),
                    member.epoch(),
                    DivergenceCheck.RESOLUTION_ADVICE));
      }
    }
  }

  /**
   * Throws a {@code RequestException} if only witnesses responded, because continuing with them
   * would permanently lose all data.
   */
  void checkHasData() {
    Set<String> witnesses = witnesses();
    if (witnesses.containsAll(byId.keySet())) {
      throw RequestException.refused(
          "only the witness %s is reachable, and it has no data; start %s, or restore a backup"
              .formatted(
                  names(byId.keySet()),
                  names(unresponsive().stream().filter(id -> !witnesses.contains(id)).toList())));
    }
  }

  Loss loss() {
    TermIndex highWatermark =
        byId.values().stream()
            .map(MemberStates::highWatermark)
            .max(Comparator.naturalOrder())
            .orElseThrow();
    Set<String> complete = new HashSet<>(byId.keySet());
    complete.removeAll(damaged());
    return QuorumCalculator.lossOf(inDoubt(), complete, end(best()), highWatermark);
  }

  /**
   * Returns the members whose logs are damaged and may have lost entries that no other responding
   * member has. These members cannot be relied on to show that a promotion loses no writes.
   */
  Set<String> damaged() {
    TermIndex bestEnd = end(best());
    return byId.values().stream()
        .filter(reply -> reply.getFloorTerm() > 0)
        .filter(reply ->
            new TermIndex(reply.getFloorTerm(), reply.getFloorIndex()).compareTo(bestEnd) > 0)
        .map(PromotionStepReply::getNodeId)
        .collect(Collectors.toSet());
  }

  String names(Collection<String> ids) {
    return ids.stream().map(this::name).sorted().collect(Collectors.joining(", "));
  }

  String name(String id) {
    return group.peer(id).map(GroupSpec.Member::name).orElse(id);
  }

  Set<String> unresponsive() {
    Set<String> unresponsive = new HashSet<>(latestInSyncSet().members());
    unresponsive.removeAll(byId.keySet());
    return unresponsive;
  }

  /**
   * Describes for the operator what the promotion would do and what would be lost.
   *
   * @param target the id of the member that would become the primary
   * @param elected whether the members would elect their leader instead
   */
  String describePlan(String target, boolean elected) {
    // The last entries of a responding primary usually reach the target before it is sealed.
    MemberStates counted = byId.containsKey(leader()) ? this : withoutUnreplicatedTail(target);
    return describeAction(target, elected, names(unresponsive()))
        + (loss().isNone()
            ? ". No acknowledged writes will be lost" + tentativePutCaveat()
            : describeLoss())
        + counted.describeLoweredQuorum(target, elected)
        + describeQuorumWithoutLeader(target, elected)
        + withoutUnreplicatedTail(target).describeFaultyFirstPrimary(target);
  }

  /**
   * Returns a sentence about the write quorum that results if the promotion continues without a
   * responding leader. Whether it does is only known once that leader has been sealed.
   */
  private String describeQuorumWithoutLeader(String target, boolean elected) {
    String leader = leader();
    if (!byId.containsKey(leader) || leader.equals(target) || !isQuorumWithoutLeader()) {
      return "";
    }
    return without(Set.of(leader))
        .withoutUnreplicatedTail(target)
        .loweredQuorum(target, elected)
        .map(wait -> ". If %s fails to hand over its log, writes %s".formatted(name(leader), wait))
        .orElse("");
  }

  private MemberStates without(Set<String> ids) {
    Map<String, PromotionStepReply> others = new TreeMap<>(byId);
    others.keySet().removeAll(ids);
    return new MemberStates(group, others);
  }

  /**
   * Returns sentences that name the voters after a recovery from these states, and what remains for
   * the operator to do about them.
   */
  String describeVoters(Set<String> voters) {
    ReplicaSet latest = latestInSyncSet();
    Set<String> leaving =
        inDoubt().stream()
            .filter(set -> set.elected() && set.epoch() == latest.epoch())
            .flatMap(set -> set.members().stream())
            .filter(id -> !latest.members().contains(id) && group.peer(id).isPresent())
            .collect(Collectors.toSet());
    return ". Voters after the recovery: "
        + names(voters)
        + sentence(
            ". Unreachable voters still count toward the majority, so start or remove ",
            Sets.difference(voters, byId.keySet()))
        + sentence(
            ". The member with the newest log becomes a voter: ",
            Sets.difference(voters, Sets.union(latest.members(), leaving)))
        + sentence(". Afterward, repeat the interrupted removal or demotion of ", leaving);
  }

  private String sentence(String start, Set<String> ids) {
    return ids.isEmpty() ? "" : start + names(ids);
  }

  private String tentativePutCaveat() {
    return latestInSyncSet().elected()
            && latestInSyncSet().mode().equals("async")
            && !unresponsive().isEmpty()
        ? ", except for tentative puts, which are acknowledged before they commit"
        : "";
  }

  /**
   * Describes the writes that would be lost if the promotion continued with only the responding
   * members. Returns sentences to append to an operator message, or an empty string if nothing
   * would be lost.
   */
  String describeLoss() {
    Loss loss = loss();
    if (loss.isNone()) {
      return "";
    }
    String unresponsive = names(unresponsive());
    if (!damaged().isEmpty()) {
      return ". Acknowledged writes may be lost: the log is damaged on %s, and no reachable member has the missing entries%s"
          .formatted(
              names(damaged()),
              unresponsive.isEmpty() ? "" : ". Start " + unresponsive + " first if you can");
    }
    String leader = name(latestInSyncSet().primary());
    if (!latestInSyncSet().elected() && byId.containsKey(latestInSyncSet().primary())) {
      return ". No write on %s is lost, but %s %s may have been promoted. If so, writes accepted since that promotion may be lost"
          .formatted(
              leader,
              unresponsive,
              unresponsive().size() == 1
                  ? "is unreachable and"
                  : "are unreachable, and one of them");
    }
    String lost =
        loss.known() == 0
            ? "Acknowledged writes may be lost"
            : "The acknowledged writes in %s%d log %s are lost"
                .formatted(
                    loss.exact() ? "" : "at least ",
                    loss.known(),
                    loss.known() == 1 ? "entry" : "entries");
    String unreachable =
        unresponsive + (unresponsive().size() == 1 ? " is unreachable" : " are unreachable");
    return latestInSyncSet().elected()
        ? ". %s: %s. Unreachable members may have acknowledged other writes and may still be accepting them. Make sure that they are stopped"
            .formatted(lost, unreachable)
        : ". %s: %s. The old primary may have acknowledged other writes and may still be accepting them. Make sure that it is stopped"
            .formatted(lost, unreachable);
  }

  private String describeAction(String target, boolean elected, String unresponsive) {
    boolean electedNow = latestInSyncSet().elected();
    if (elected && electedNow && (unresponsive.isEmpty() || loss().isNone())) {
      return "The cluster continues from the log of " + best().getName();
    }
    if (elected && electedNow) {
      return "%s will continue without %s".formatted(names(byId.keySet()), unresponsive);
    }
    if (elected) {
      return "%s will elect their leader from now on".formatted(names(latestInSyncSet().members()));
    }
    if (!electedNow && target.equals(latestInSyncSet().primary())) {
      return name(target) + " remains the primary";
    }
    return electedNow
        ? name(target) + " will become the primary, and the other members its replicas"
        : "%s will replace %s as the primary"
            .formatted(name(target), name(latestInSyncSet().primary()));
  }

  /**
   * Returns a sentence to append to a message if the promotion lowers the write quorum, or an empty
   * string if it does not.
   */
  String describeLoweredQuorum(String target, boolean elected) {
    return loweredQuorum(target, elected).map(wait -> ". Writes " + wait).orElse("");
  }

  private Optional<String> loweredQuorum(String target, boolean elected) {
    ReplicaSet known = latestInSyncSet();
    String firstPrimary = firstPrimary(target);
    boolean appointed = !elected || needsTemporaryPrimary(firstPrimary);
    Set<String> available =
        appointed
            ? availableMembers(firstPrimary)
            : Sets.intersection(known.members(), byId.keySet());
    Set<String> missing = Sets.difference(known.members(), available);
    int remaining = Math.max(1, available.size());
    boolean isLowered = appointed || (!loss().isNone() && known.mode().equals("sync"));
    int writeQuorum = appointed ? writeQuorum(known) : known.desiredQuorum();
    return isLowered && remaining < writeQuorum && !missing.isEmpty()
        ? Optional.of(
            "will wait for %d member%s instead of %d until %s %s back"
                .formatted(
                    remaining,
                    remaining == 1 ? "" : "s",
                    writeQuorum,
                    names(missing),
                    missing.size() == 1 ? "is" : "are"))
        : Optional.empty();
  }
}
