package io.quorate.server.replication.promotion;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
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

/**
 * Computes the ballot, members, write quorum and history of a new epoch from the states that the
 * members reported.
 */
final class EpochPlanner {
  private EpochPlanner() {}

  /**
   * Returns a new ballot (a proposal number, as in Paxos) that is higher than any that the members
   * have promised.
   */
  static Ballot nextBallot(MemberStates before) {
    long last =
        before.byId().values().stream()
            .mapToLong(reply -> reply.getPromised().getEpoch())
            .max()
            .orElseThrow();
    return new Ballot(last + 1, UUID.randomUUID().toString());
  }

  /**
   * Returns the Raft group definition for a new epoch whose initial data is a restored backup. The
   * write quorum is unchanged.
   */
  static GroupSpec fromBackup(
      MemberStates states, Ballot ballot, String firstPrimary, TermIndex start) {
    ReplicaSet known = states.latestInSyncSet();
    ReplicaSet initialSet =
        new ReplicaSet(
            firstPrimary,
            known.members(),
            known.writeQuorum(),
            known.mode(),
            known.syncQuorum(),
            false,
            ballot.epoch(),
            known.elected());
    return buildGroup(states, ballot, initialSet, start, true, states.pendingMode().orElse(null));
  }

  /**
   * Returns a new epoch that starts from the most up-to-date log among the sealed members, which
   * have stopped accepting entries for this promotion.
   *
   * @param elected whether the members will elect their leader, possibly after a temporary primary;
   *     if false, {@code firstPrimary} is the primary
   * @param change the replication mode of the new epoch, or null to keep the current mode
   */
  static GroupSpec fromBestLog(
      MemberStates sealed,
      Ballot ballot,
      String firstPrimary,
      boolean elected,
      @Nullable ReplicationModeChange change) {
    // If an election is not safe yet, a temporary primary comes first. Its epoch records the mode
    // to return to, because another coordinator may have to complete the promotion.
    boolean temporary = elected && sealed.needsTemporaryPrimary(firstPrimary);
    String mode = change == null ? sealed.mode() : change.mode();
    ReplicaSet initialSet =
        initialInSyncSet(sealed, ballot, firstPrimary, elected && !temporary, change);
    return buildGroup(
        sealed,
        ballot,
        initialSet,
        MemberStates.end(sealed.best()),
        false,
        temporary ? mode : null);
  }

  private static ReplicaSet initialInSyncSet(
      MemberStates sealed,
      Ballot ballot,
      String firstPrimary,
      boolean elected,
      @Nullable ReplicationModeChange change) {
    boolean forced = !sealed.loss().isNone();
    ReplicaSet known = sealed.latestInSyncSet();
    known =
        change == null
            ? known.withMode(sealed.mode(), known.syncQuorum())
            : known.withMode(change.mode(), change.syncQuorum());
    if (elected) {
      return ReplicaSet.ofVoters(
              firstPrimary, sealed.nextVoters(firstPrimary), forced, ballot.epoch())
          .withMode(known.mode(), known.syncQuorum());
    }
    Set<String> members = new HashSet<>(known.members());
    members.add(firstPrimary);
    return new ReplicaSet(
        firstPrimary,
        members,
        Math.min(
            change == null ? MemberStates.writeQuorum(known) : known.desiredQuorum(),
            Math.max(1, sealed.availableMembers(firstPrimary).size())),
        known.mode().equals("consensus") ? "semi-sync" : known.mode(),
        Math.max(1, known.syncQuorum()),
        forced,
        ballot.epoch());
  }

  /**
   * Builds the group for the new epoch.
   *
   * @param start the last entry of the log or backup that the epoch starts from
   * @param restored whether the epoch starts from a backup
   */
  private static GroupSpec buildGroup(
      MemberStates sealed,
      Ballot ballot,
      ReplicaSet initialSet,
      TermIndex start,
      boolean restored,
      @Nullable String pendingMode) {
    GroupSpec last = GroupSpec.of(sealed.best().getGroup());
    Map<String, GroupSpec.Member> peers = new TreeMap<>();
    // Merge both member lists, because a node whose Raft group is not running may report an
    // incomplete list.
    for (GroupSpec group : List.of(last, sealed.group())) {
      for (GroupSpec.Member peer : group.peers()) {
        boolean votes = initialSet.hasVote(peer.id());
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
            ancestors(start, last),
            initialSet,
            sealed.inDoubt(),
            restored,
            pendingMode));
  }

  /**
   * Returns whether the most up-to-date log lists a different member with this peer's name or
   * address, which means that the peer was wiped and replaced.
   */
  private static boolean isReplaced(GroupSpec.Member peer, GroupSpec last) {
    return last.peer(peer.id()).isEmpty()
        && last.peers().stream().anyMatch(other -> other.address().conflictsWith(peer.address()));
  }

  private static List<EpochHistory.Ancestor> ancestors(TermIndex start, GroupSpec last) {
    return EpochHistory.ancestorsUpTo(start, last)
        .orElseThrow(() ->
            RequestException.refused(
                "the backup belongs to a history that this cluster does not know; restore it"
                    + " into new data directories"));
  }
}
