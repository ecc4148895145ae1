package io.quorate.server.replication.promotion;

import io.quorate.cluster.TermHistory;
import io.quorate.command.ClusterCodec;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Quorums;
import io.quorate.server.raft.Quorums.Loss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the members that answered say of themselves, and what follows from it.
 *
 * @param group with all members
 * @param byId not empty
 */
record MemberStates(GroupSpec group, Map<String, TakeOverReply> byId) {
  /** With the longest log. */
  TakeOverReply best() {
    return byId.values().stream()
        .max(
            Comparator.comparing(MemberStates::end)
                .thenComparingLong(reply -> reply.getGroup().getEpoch()))
        .orElseThrow();
  }

  /**
   * Without the members that the longest log has removed, and that a shorter one still lists. One
   * that answers stays as long as a quorum may need it.
   */
  MemberStates withoutRemoved() {
    TakeOverReply best = best();
    GroupSpec newest = GroupSpec.of(best.getGroup());
    if (!newest.epochId().equals(group.epochId())) {
      return this;
    }
    Set<String> counted = new HashSet<>(Set.of(best.getNodeId()));
    inDoubt().forEach(set -> counted.addAll(set.members()));
    Map<String, TakeOverReply> left = new TreeMap<>(byId);
    left.keySet().removeIf(id -> newest.peer(id).isEmpty() && !counted.contains(id));
    Map<String, GroupSpec.Member> peers = new TreeMap<>();
    Stream.concat(
            group.peers().stream().filter(peer -> left.containsKey(peer.id())),
            newest.peers().stream())
        .forEach(peer -> peers.putIfAbsent(peer.id(), peer));
    return new MemberStates(group.with(List.copyOf(peers.values())), left);
  }

  /**
   * Id of a member with the longest log, on which the next epoch can begin: one with data if there
   * is any, and of these the target, else one that could take writes, the last primary first.
   */
  String founder(String target) {
    TakeOverReply best = best();
    Set<String> witnesses = witnesses();
    return byId.values().stream()
        .filter(reply -> end(reply).equals(end(best)))
        .map(TakeOverReply::getNodeId)
        .max(
            Comparator.comparing((String id) -> !witnesses.contains(id))
                .thenComparing(target::equals)
                .thenComparing(id -> Objects.requireNonNull(byId.get(id)).getUnfit().isEmpty())
                .thenComparing(last().primary()::equals)
                .thenComparing(best.getNodeId()::equals))
        .orElseThrow();
  }

  /** Whether the next epoch may begin with an election, if that member founds it. */
  boolean mayElect(String founder) {
    Set<String> voters = new HashSet<>(last().members());
    voters.add(founder);
    return Quorums.mayElect(voters, inDoubt());
  }

  /** Whether all that is known of who belongs to the group is the same. */
  private boolean isSettled() {
    return inDoubt().stream().map(ReplicaSet::members).distinct().count() == 1;
  }

  /**
   * Whether nobody can found an epoch without loss: a primary must come first, and a witness cannot
   * be one.
   */
  boolean isStuck(String target) {
    String founder = founder(target);
    return !mayElect(founder) && loss().isNone() && witnesses().contains(founder);
  }

  static TermIndex end(TakeOverReply reply) {
    return new TermIndex(reply.getLastTerm(), reply.getLastIndex());
  }

  /** Whether its log has entries of the epoch that it is in. */
  static boolean hasEntries(TakeOverReply reply) {
    return TermHistory.epochOf(reply.getLastTerm()) >= reply.getGroup().getEpoch();
  }

  /** As the longest log has it, and later epochs that other members have entered. */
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

  private static Stream<ReplicaSet> decoded(TakeOverReply reply) {
    return reply.getInDoubtList().stream().map(ClusterCodec::decode);
  }

  /** Who belongs to the group, as known last. */
  ReplicaSet last() {
    return inDoubt().getLast();
  }

  /** {@link #last}; with elections in the mode that this member has, or another one with data. */
  ReplicaSet lastInModeOf(String id) {
    ReplicaSet last = last();
    Set<String> witnesses = witnesses();
    return byId.values().stream()
        .filter(reply -> last.elected() && !witnesses.contains(reply.getNodeId()))
        .filter(reply -> reply.getGroup().getEpoch() == last.epoch())
        .max(Comparator.comparing(reply -> reply.getNodeId().equals(id)))
        .map(reply -> decoded(reply).toList().getLast())
        .map(own -> last.inMode(own.mode(), own.syncQuorum()))
        .orElse(last);
  }

  /** Members that a write waits for: with elections the mode may want more than the majority. */
  static int rule(ReplicaSet set) {
    return set.elected() ? Math.max(set.rule(), set.wanted()) : set.rule();
  }

  /** The primary, or who was elected; empty = nobody that answers. */
  String leader() {
    ReplicaSet last = last();
    return last.elected()
        ? byId.values().stream()
            .filter(TakeOverReply::getServes)
            .map(TakeOverReply::getNodeId)
            .findAny()
            .orElse("")
        : last.primary();
  }

  /** Ids of members that vote and keep no data. */
  Set<String> witnesses() {
    return byId.values().stream()
        .flatMap(reply -> reply.getWitnessesList().stream())
        .collect(Collectors.toSet());
  }

  /** Ids of members that count, and have copied the backup that ends so. */
  Set<String> copied(TermIndex backup) {
    return byId.values().stream()
        .filter(
            reply -> backup.equals(new TermIndex(reply.getCopiedTerm(), reply.getCopiedIndex())))
        .map(TakeOverReply::getNodeId)
        .filter(last().members()::contains)
        .collect(Collectors.toSet());
  }

  /**
   * Throws RequestException unless so many have copied the backup that a write would be safe with
   * them, and the others cannot go on without them.
   */
  void checkCopied(TermIndex backup) {
    if (byId.isEmpty() || !loss().isNone() || !isSettled()) {
      throw RequestException.unavailable(
          "too few members answer, or members are changing: try again when all are well");
    }
    ReplicaSet known = last();
    Set<String> copied = copied(backup);
    if (copied.size() < known.rule() || !(known.elected() || copied.contains(known.primary()))) {
      throw RequestException.refused(
          "only %d of %s have copied the backup; needed are %d%s"
              .formatted(
                  copied.size(),
                  names(known.members()),
                  known.rule(),
                  known.elected() ? "" : ", the primary among them"));
    }
  }

  boolean serves(String id) {
    TakeOverReply reply = byId.get(id);
    return reply != null && reply.getServes();
  }

  boolean isAnySealed() {
    return byId.values().stream().anyMatch(TakeOverReply::getSealed);
  }

  /** Throws RequestException where one history would be thrown away for another. */
  void checkConflicts() {
    GroupSpec chosen = GroupSpec.of(best().getGroup());
    for (TakeOverReply reply : byId.values()) {
      GroupSpec member = GroupSpec.of(reply.getGroup());
      if (!member.epochId().equals(chosen.epochId())
          && (chosen.lineage() == null
              ? hasEntries(reply)
              : chosen.lineage().isConflict(member, end(reply)))) {
        throw RequestException.refused(
            "%s and %s have two histories: epochs %d and %d, one of which began by force. %s"
                .formatted(
                    best().getName(),
                    reply.getName(),
                    chosen.epoch(),
                    member.epoch(),
                    DivergenceCheck.CHOOSE));
      }
    }
  }

  /** Throws RequestException where only witnesses could go on: nobody would have data for good. */
  void checkData() {
    Set<String> witnesses = witnesses();
    if (witnesses.containsAll(byId.keySet())) {
      throw RequestException.refused(
          "only %s answers, and it has no data: start %s, or restore a backup"
              .formatted(
                  names(byId.keySet()),
                  names(silent().stream().filter(id -> !witnesses.contains(id)).toList())));
    }
  }

  Loss loss() {
    TermIndex heard =
        byId.values().stream()
            .map(reply -> new TermIndex(reply.getHeldTerm(), reply.getHeldIndex()))
            .max(Comparator.naturalOrder())
            .orElseThrow();
    Set<String> complete = new HashSet<>(byId.keySet());
    complete.removeAll(damaged());
    return Quorums.lossOf(inDoubt(), complete, end(best()), heard);
  }

  /**
   * Returns the members whose damaged logs may have held entries that the longest log lacks. They
   * cannot confirm that nothing is lost.
   */
  Set<String> damaged() {
    TermIndex longest = end(best());
    return byId.values().stream()
        .filter(reply -> reply.getFloorTerm() > 0)
        .filter(
            reply ->
                new TermIndex(reply.getFloorTerm(), reply.getFloorIndex()).compareTo(longest) > 0)
        .map(TakeOverReply::getNodeId)
        .collect(Collectors.toSet());
  }

  String names(Collection<String> ids) {
    return ids.stream().map(this::name).sorted().collect(Collectors.joining(", "));
  }

  String name(String id) {
    return group.peer(id).map(GroupSpec.Member::name).orElse(id);
  }

  /**
   * Returns the members that may predate entry version 7, and so let their configuration override a
   * recorded mode. An unreachable member counts unless another member knows that all are upgraded.
   */
  Set<String> notUpgraded() {
    boolean allKnown =
        byId.values().stream()
            .anyMatch(
                reply ->
                    reply.getUsableEntryVersion() >= Entry.RECORDED_MODE
                        || reply.getGroup().getLineage().getModeRecorded());
    Set<String> members = new HashSet<>(last().members());
    group.peers().forEach(peer -> members.add(peer.id()));
    members.removeIf(
        id -> {
          TakeOverReply reply = byId.get(id);
          return reply == null ? allKnown : reply.getUsableEntryVersion() > 0;
        });
    return members;
  }

  Set<String> silent() {
    Set<String> silent = new HashSet<>(last().members());
    silent.removeAll(byId.keySet());
    return silent;
  }

  /**
   * What would happen, and what would be lost.
   *
   * @param target who would be the primary
   * @param elected whether the members would elect their leader instead
   */
  String statement(String target, boolean elected) {
    return plan(target, elected, names(silent()))
        + (loss().isNone() ? ". Nothing acknowledged is lost" + butTentative() : lost())
        + lowered(target, elected);
  }

  private String butTentative() {
    return last().elected() && last().mode().equals("async") && !silent().isEmpty()
        ? ", but for tentative puts"
        : "";
  }

  /** A further sentence on what is lost if these members go on; empty = nothing. */
  String lost() {
    Loss loss = loss();
    if (loss.isNone()) {
      return "";
    }
    String silent = names(silent());
    if (!damaged().isEmpty()) {
      return ". Acknowledged writes may be lost: the log is damaged on %s, and no member that answers has the missing entries%s"
          .formatted(
              names(damaged()), silent.isEmpty() ? "" : ". Start " + silent + " first if you can");
    }
    String leader = name(last().primary());
    if (!last().elected() && byId.containsKey(last().primary())) {
      return ". No write on %s is lost, but %s %s may have been promoted. If so, writes accepted since that promotion may be lost"
          .formatted(
              leader,
              silent,
              silent().size() == 1 ? "is unreachable and" : "are unreachable, and one of them");
    }
    String lost =
        loss.known() == 0
            ? "Acknowledged writes may be lost"
            : "%s%d acknowledged writes are lost"
                .formatted(loss.exact() ? "" : "At least ", loss.known());
    return last().elected()
        ? ". %s: %s cannot be asked, may have acknowledged others, and may still do so. Stop them if you can"
            .formatted(lost, silent)
        : ". %s: %s cannot be asked, and %s may have acknowledged others, and may still do so. Stop it if you can"
            .formatted(lost, silent, leader);
  }

  private String plan(String target, boolean elected, String silent) {
    boolean electedNow = last().elected();
    if (elected && electedNow && silent.isEmpty()) {
      return "The cluster continues from the log of " + best().getName();
    }
    if (elected && electedNow) {
      return "%s %s on without %s"
          .formatted(names(byId.keySet()), byId.size() == 1 ? "goes" : "go", silent);
    }
    if (elected) {
      return "%s elect their leader from now on".formatted(names(last().members()));
    }
    if (!electedNow && target.equals(last().primary())) {
      return name(target) + " remains the primary";
    }
    return electedNow
        ? name(target) + " is the primary from now on, and the others are its replicas"
        : "%s takes over from %s".formatted(name(target), name(last().primary()));
  }

  /** A further sentence where writes would wait for fewer members than now; else empty. */
  String lowered(String target, boolean elected) {
    ReplicaSet known = lastInModeOf(target);
    Set<String> silent = silent();
    int left = Math.max(1, known.members().size() - silent.size());
    boolean falls = !elected || (!loss().isNone() && known.mode().equals("sync"));
    int rule = elected ? known.wanted() : rule(known);
    return falls && left < rule && !silent.isEmpty()
        ? ". Writes will wait for %d member%s instead of %d until %s %s back"
            .formatted(
                left, left == 1 ? "" : "s", rule, names(silent), silent.size() == 1 ? "is" : "are")
        : "";
  }
}
