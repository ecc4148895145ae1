package io.quorate.server.replication.promotion;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** How an epoch begins, by what the members have answered. */
final class EpochPlanner {
  private EpochPlanner() {}

  /** Higher than any that a member has promised itself to. */
  static Ballot ballot(MemberStates before) {
    long last =
        before.byId().values().stream()
            .mapToLong(reply -> reply.getPromised().getEpoch())
            .max()
            .orElseThrow();
    return new Ballot(last + 1, UUID.randomUUID().toString());
  }

  /** The epoch that begins with the backup, where as many as now must have each entry. */
  static GroupSpec onBackup(MemberStates answers, Ballot ballot, String founder, TermIndex begins) {
    ReplicaSet known = answers.lastInModeOf(founder);
    ReplicaSet founding =
        new ReplicaSet(
            founder,
            known.members(),
            known.rule(),
            known.mode(),
            known.syncQuorum(),
            false,
            ballot.epoch(),
            known.elected());
    return next(answers, ballot, founding, begins, true, answers.notUpgraded().isEmpty());
  }

  /**
   * The epoch that goes on from all that the sealed members have.
   *
   * @param elected its members elect their leader; else the founder is their primary
   * @param change the mode of the new epoch; null keeps the current one
   * @param upgraded whether all members are known to obey a recorded mode
   */
  static GroupSpec onLongestLog(
      MemberStates sealed,
      Ballot ballot,
      String founder,
      boolean elected,
      @Nullable ModeChange change,
      boolean upgraded) {
    ReplicaSet founding = founding(sealed, ballot, founder, elected, change);
    return next(sealed, ballot, founding, MemberStates.end(sealed.best()), false, upgraded);
  }

  private static ReplicaSet founding(
      MemberStates sealed,
      Ballot ballot,
      String founder,
      boolean elected,
      @Nullable ModeChange change) {
    GroupSpec best = GroupSpec.of(sealed.best().getGroup());
    boolean forced = !sealed.loss().isNone();
    ReplicaSet known = sealed.lastInModeOf(founder);
    if (change != null) {
      known = known.inMode(change.mode(), change.syncQuorum());
    }
    Set<String> members = new HashSet<>(known.members());
    members.add(founder);
    if (elected) {
      if (forced) { // those that are given up get their votes back when they are
        members.retainAll(sealed.byId().keySet());
      }
      return ReplicaSet.electing(founder, members, forced, ballot.epoch())
          .inMode(known.mode(), known.syncQuorum());
    }
    int rule =
        (int)
            sealed.byId().values().stream()
                .filter(reply -> members.contains(reply.getNodeId()) && isPrefix(reply, best))
                .count();
    return new ReplicaSet(
        founder,
        members,
        Math.min(change == null ? MemberStates.rule(known) : known.wanted(), Math.max(1, rule)),
        known.mode().equals("consensus") ? "semi-sync" : known.mode(),
        Math.max(1, known.syncQuorum()),
        forced,
        ballot.epoch());
  }

  /** Else it must copy a state first, which the founder has once its rule is met. */
  private static boolean isPrefix(TakeOverReply member, GroupSpec best) {
    GroupSpec group = GroupSpec.of(member.getGroup());
    TermIndex held = new TermIndex(member.getHeldTerm(), member.getHeldIndex());
    return best.lineage() == null
        || group.epochId().equals(best.epochId())
        || best.lineage().split(group).filter(split -> held.compareTo(split) <= 0).isPresent();
  }

  /**
   * @param begins the last entry of what it goes on from
   * @param restored that is a backup
   */
  private static GroupSpec next(
      MemberStates sealed,
      Ballot ballot,
      ReplicaSet founding,
      TermIndex begins,
      boolean restored,
      boolean modeRecorded) {
    GroupSpec last = GroupSpec.of(sealed.best().getGroup());
    Map<String, GroupSpec.Member> peers = new TreeMap<>();
    for (GroupSpec group : List.of(last, sealed.group())) { // who closed its group knows less
      for (GroupSpec.Member peer : group.peers()) {
        boolean votes = founding.hasVote(peer.id());
        if (votes || sealed.byId().containsKey(peer.id()) || !isReplaced(peer, last)) {
          peers.put(peer.id(), GroupSpec.Member.of(peer.address(), votes));
        }
      }
    }
    return new GroupSpec(
        last.groupId(),
        ballot.epoch(),
        List.copyOf(peers.values()),
        new EpochHistory(
            ballot.id(),
            ancestors(begins, last),
            founding,
            sealed.inDoubt(),
            restored,
            modeRecorded));
  }

  /** Whether the longest log has another member in its place: it was wiped. */
  private static boolean isReplaced(GroupSpec.Member peer, GroupSpec last) {
    return last.peer(peer.id()).isEmpty()
        && last.peers().stream().anyMatch(other -> other.address().hasPlaceOf(peer.address()));
  }

  private static List<EpochHistory.Ancestor> ancestors(TermIndex begins, GroupSpec last) {
    return EpochHistory.upTo(begins, last)
        .orElseThrow(
            () ->
                RequestException.refused(
                    "this cluster does not know the history that the backup is of: restore it into"
                        + " new folders"));
  }
}
