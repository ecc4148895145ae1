package io.quorate.server.raft;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.cluster.TermHistory;
import io.quorate.proto.internal.v1.GroupDescription;
import io.quorate.proto.internal.v1.Peer;
import io.quorate.text.Terms;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group as a node enters it: the configuration it starts with, before the log tells of later
 * ones.
 *
 * @param groupId UUID text, the same in all epochs of a cluster
 * @param epoch from 1
 * @param lineage null in the first epoch
 */
public record GroupSpec(
    String groupId,
    long epoch,
    List<Member> peers,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable EpochHistory lineage) {
  private static final long TERMS = Terms.PER_RANGE;
  private static final int ROOMS = (int) (TermHistory.TERMS_OF_AN_EPOCH / TERMS);

  public GroupSpec {
    peers = List.copyOf(peers);
  }

  /** Of the first epoch. */
  public GroupSpec(String groupId, long epoch, List<Member> peers) {
    this(groupId, epoch, peers, null);
  }

  /** Tells epochs apart, also two of the same number that began by force on two sides. */
  @JsonIgnore
  public String epochId() {
    return lineage == null ? groupId : lineage.id();
  }

  /** One peer of the group; {@code id} is the UUID of its data directory. */
  public record Member(
      String id, String name, String grpc, String raft, String http, boolean voter) {
    public static Member of(PeerAddress peer, boolean voter) {
      return new Member(peer.id(), peer.name(), peer.grpc(), peer.raft(), peer.http(), voter);
    }

    public PeerAddress address() {
      return new PeerAddress(id, name, grpc, raft, http);
    }
  }

  /** With the members that it has now. */
  public GroupSpec with(Membership membership) {
    return with(
        membership.peers().stream()
            .map(peer -> Member.of(peer, membership.voters().contains(peer.id())))
            .toList());
  }

  /** With the votes that a later epoch begins with: a primary has the only one. */
  public GroupSpec withFirstVoters() {
    return lineage == null
        ? this
        : with(
            peers.stream()
                .map(peer -> Member.of(peer.address(), lineage.founding().hasVote(peer.id)))
                .toList());
  }

  /** Whether the members elect their leader; in the first epoch the log says that, too. */
  @JsonIgnore
  public boolean isElected() {
    return lineage != null && lineage.founding().elected();
  }

  /** Returns whether the epoch's founding mode overrides every node's configuration. */
  public boolean recordsMode() {
    return lineage != null && lineage.modeRecorded();
  }

  /**
   * The term before the epoch's first one. Also two epochs of one number have no term in common,
   * but for one in a million.
   */
  public long termBefore() {
    return lineage == null
        ? 0
        : (epoch - 1) * TermHistory.TERMS_OF_AN_EPOCH
            + Math.floorMod(lineage.id().hashCode(), ROOMS) * TERMS;
  }

  /** Whether a leader of this epoch may have the term. */
  public boolean hasTerm(long term) {
    return lineage == null
        ? TermHistory.epochOf(term) == 1
        : term >= termBefore() && term < termBefore() + TERMS;
  }

  public GroupSpec with(List<Member> members) {
    return new GroupSpec(groupId, epoch, members, lineage);
  }

  /** The first epoch of a new cluster. */
  public static GroupSpec founded(String groupId, List<PeerAddress> voters) {
    return new GroupSpec(groupId, 1, voters.stream().map(voter -> Member.of(voter, true)).toList());
  }

  public static GroupSpec of(GroupDescription description) {
    return new GroupSpec(
        description.getGroupId(),
        description.getEpoch(),
        description.getPeersList().stream()
            .map(
                peer ->
                    new Member(
                        peer.getId(),
                        peer.getName(),
                        peer.getGrpc(),
                        peer.getRaft(),
                        peer.getHttp(),
                        peer.getVoter()))
            .toList(),
        description.hasLineage() ? EpochHistory.of(description.getLineage()) : null);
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
    if (lineage != null) {
      description.setLineage(lineage.toProto());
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

  /** Whether it says the same, in whatever order. */
  public boolean isLike(GroupSpec other) {
    return epochId().equals(other.epochId())
        && Set.copyOf(peers).equals(Set.copyOf(other.peers))
        && groupId.equals(other.groupId);
  }

  /** The same group and this peer, which has no vote. */
  public GroupSpec withLearner(PeerAddress address) {
    return new GroupSpec(
        groupId,
        epoch,
        Stream.concat(peers.stream(), Stream.of(Member.of(address, false))).toList(),
        lineage);
  }

  /**
   * The same group with this peer in place of the one with the same id, whose vote it keeps;
   * unchanged when there is none.
   */
  public GroupSpec withAddress(PeerAddress address) {
    return new GroupSpec(
        groupId,
        epoch,
        peers.stream()
            .map(peer -> peer.id.equals(address.id()) ? Member.of(address, peer.voter) : peer)
            .toList(),
        lineage);
  }
}
