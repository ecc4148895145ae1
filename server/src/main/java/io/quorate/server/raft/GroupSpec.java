package io.quorate.server.raft;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.GroupDescription;
import io.quorate.proto.internal.v1.Peer;
import io.quorate.text.TermFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The initial configuration with which a node enters a Raft group. Configuration entries in the log
 * supersede it.
 *
 * @param groupId the cluster's id, a UUID string that stays the same across epochs
 * @param epoch the epoch number, starting at 1
 * @param history the history of the epoch, or null in the first epoch
 * @param initialMode the replication mode in the first epoch of a cluster that was created with
 *     automatic failover, and otherwise null
 */
public record GroupSpec(
    String groupId,
    long epoch,
    List<Member> peers,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable EpochHistory history,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable EffectiveReplicationMode initialMode) {
  private static final long TERMS_PER_RANGE = TermFormat.PER_RANGE;
  private static final int RANGES_PER_EPOCH = (int) (TermHistory.TERMS_PER_EPOCH / TERMS_PER_RANGE);

  public GroupSpec {
    peers = List.copyOf(peers);
  }

  /** Creates a specification that has no {@link #initialMode}. */
  public GroupSpec(String groupId, long epoch, List<Member> peers, @Nullable EpochHistory history) {
    this(groupId, epoch, peers, history, null);
  }

  /**
   * Creates the specification of a Raft group in which no promotion has taken place yet, so that it
   * has no epoch history.
   */
  public GroupSpec(String groupId, long epoch, List<Member> peers) {
    this(groupId, epoch, peers, null);
  }

  /**
   * Returns the unique id of the epoch. The number alone is ambiguous, because forced promotions on
   * both sides of a partition can produce the same number.
   */
  @JsonIgnore
  public String epochId() {
    return history == null ? groupId : history.id();
  }

  /**
   * A member of the Raft group. Its {@code id} is the UUID that identifies the member's data
   * directory.
   */
  public record Member(
      String id, String name, String grpc, String raft, String http, boolean voter) {
    public static Member of(PeerAddress peer, boolean voter) {
      return new Member(peer.id(), peer.name(), peer.grpc(), peer.raft(), peer.http(), voter);
    }

    public PeerAddress address() {
      return new PeerAddress(id, name, grpc, raft, http);
    }
  }

  /**
   * Returns a copy of this Raft group specification whose members are taken from the given Raft
   * configuration.
   */
  public GroupSpec with(Membership membership) {
    return with(
        membership.peers().stream()
            .map(peer -> Member.of(peer, membership.voters().contains(peer.id())))
            .toList());
  }

  /**
   * Returns a copy of this group with the voters that its epoch started with. In primary-replica
   * mode, the primary is the only voter. A group in its first epoch is returned unchanged.
   */
  public GroupSpec withInitialVoters() {
    return history == null
        ? this
        : with(
            peers.stream()
                .map(peer -> Member.of(peer.address(), history.initialSet().hasVote(peer.id)))
                .toList());
  }

  /**
   * Returns whether a member knows enough about this epoch to start an election. One that enters
   * the epoch late learns only of those initial voters that are still members. A majority of them
   * is no quorum, so it must wait for a leader's entry.
   *
   * @param lastTerm the term of the member's last entry
   * @param voters the voters in the member's configuration
   */
  public boolean mayCampaign(String member, long lastTerm, Set<String> voters) {
    if (history == null || lastTerm > termBefore()) {
      return true;
    }
    ReplicaSet initial = history.initialSet();
    // Unless the epoch starts from a backup, it has no leader before its first primary.
    return (!history.restored() && initial.primary().equals(member))
        || initial.members().stream().filter(initial::hasVote).allMatch(voters::contains);
  }

  /**
   * Returns whether the current epoch's metadata says that the members elect their leader. The
   * cluster's first epoch has no such metadata, so the result is then false and the caller must
   * read the replication mode from the log.
   */
  @JsonIgnore
  public boolean isElected() {
    return history != null && history.initialSet().elected();
  }

  /**
   * Returns whether the replication mode is recorded in this epoch's metadata, in which case it
   * overrides the mode in every node's configuration. That is so in every epoch but the first, and
   * also in the first if the cluster was created with automatic failover.
   */
  public boolean recordsMode() {
    return history != null || initialMode != null;
  }

  /**
   * Returns the Raft term just before the first term of this epoch. Each epoch is assigned its own
   * range of Raft terms. Even if two competing promotions produce the same epoch number, the chance
   * that they get the same range is one in a million.
   */
  public long termBefore() {
    return history == null
        ? 0
        : (epoch - 1) * TermHistory.TERMS_PER_EPOCH
            + Math.floorMod(history.id().hashCode(), RANGES_PER_EPOCH) * TERMS_PER_RANGE;
  }

  /**
   * Returns whether the Raft term belongs to this epoch. Each epoch is assigned its own range of
   * terms.
   */
  public boolean hasTerm(long term) {
    return history == null
        ? TermHistory.epochOf(term) == 1
        : term >= termBefore() && term < termBefore() + TERMS_PER_RANGE;
  }

  /** Returns whether an entry belongs to an earlier epoch, and did not carry over into this one. */
  public boolean hasRolledBack(TermIndex entry) {
    return history != null
        && TermHistory.epochOf(entry.term()) < epoch
        && !history.containsEntry(entry);
  }

  public GroupSpec with(List<Member> members) {
    return new GroupSpec(groupId, epoch, members, history, initialMode);
  }

  /** Returns the specification of the Raft group with which a new cluster starts. */
  public static GroupSpec bootstrap(String groupId, List<PeerAddress> voters) {
    return new GroupSpec(groupId, 1, voters.stream().map(voter -> Member.of(voter, true)).toList());
  }

  public static GroupSpec of(GroupDescription description) {
    return new GroupSpec(
        description.getGroupId(),
        description.getEpoch(),
        description.getPeersList().stream()
            .map(peer ->
                new Member(
                    peer.getId(),
                    peer.getName(),
                    peer.getGrpc(),
                    peer.getRaft(),
                    peer.getHttp(),
                    peer.getVoter()))
            .toList(),
        description.hasHistory() ? EpochHistory.of(description.getHistory()) : null,
        description.getInitialMode().isEmpty()
            ? null
            : new EffectiveReplicationMode(
                description.getInitialMode(), description.getInitialSyncQuorum()));
  }

  public GroupDescription toProto() {
    GroupDescription.Builder description =
        GroupDescription.newBuilder().setGroupId(groupId).setEpoch(epoch);
    for (Member peer : peers) {
      description.addPeers(
          Peer.newBuilder()
              .setId(peer.id)
              .setName(peer.name)
              .setGrpc(peer.grpc)
              .setRaft(peer.raft)
              .setHttp(peer.http)
              .setVoter(peer.voter));
    }
    if (history != null) {
      description.setHistory(history.toProto());
    }
    if (initialMode != null) {
      description.setInitialMode(initialMode.name()).setInitialSyncQuorum(initialMode.syncQuorum());
    }
    return description.build();
  }

  public Optional<Member> peer(String id) {
    return peers.stream().filter(peer -> peer.id.equals(id)).findFirst();
  }

  @JsonIgnore
  public List<PeerAddress> voters() {
    return addresses(true).toList();
  }

  @JsonIgnore
  public List<PeerAddress> learners() {
    return addresses(false).toList();
  }

  private Stream<PeerAddress> addresses(boolean voters) {
    return peers.stream().filter(peer -> peer.voter == voters).map(Member::address);
  }

  /** Returns whether the other group has the same id, epoch and members, ignoring member order. */
  public boolean isEquivalentTo(GroupSpec other) {
    return epochId().equals(other.epochId())
        && Set.copyOf(peers).equals(Set.copyOf(other.peers))
        && groupId.equals(other.groupId);
  }

  /** Returns a copy of this group with the given peer added as a learner. */
  public GroupSpec withLearner(PeerAddress address) {
    return with(Stream.concat(peers.stream(), Stream.of(Member.of(address, false))).toList());
  }

  /**
   * Returns a copy of this group in which the member with the same id has the given address and
   * keeps its voting status. Nothing changes if there is no such member.
   */
  public GroupSpec withAddress(PeerAddress address) {
    return with(
        peers.stream()
            .map(peer -> peer.id.equals(address.id()) ? Member.of(address, peer.voter) : peer)
            .toList());
  }
}
