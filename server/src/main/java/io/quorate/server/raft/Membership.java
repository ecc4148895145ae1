package io.quorate.server.raft;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Raft configuration of the group, as known to this node.
 *
 * @param voters the peer ids of the current voters
 * @param previousVoters the peer ids of the old voters during joint consensus, when a majority of
 *     both sets is required; otherwise empty
 * @param learners the peer ids of the learners
 * @param peers the addresses of all voters and learners
 */
public record Membership(
    Set<String> voters, Set<String> previousVoters, Set<String> learners, List<PeerAddress> peers) {
  public Membership {
    voters = Set.copyOf(voters);
    previousVoters = Set.copyOf(previousVoters);
    learners = Set.copyOf(learners);
    peers = List.copyOf(peers);
  }

  public Optional<PeerAddress> peer(String id) {
    return peers.stream().filter(peer -> peer.id().equals(id)).findFirst();
  }

  /** Returns the peer ids of all members except the given one. */
  public List<String> idsExcept(String member) {
    return peers.stream().map(PeerAddress::id).filter(id -> !id.equals(member)).toList();
  }

  /**
   * Returns the peers that match by id or, failing that, by name or by gRPC address. Two peers may
   * temporarily share a name.
   */
  public List<PeerAddress> find(String node) {
    return Stream.<Function<PeerAddress, String>>of(
            PeerAddress::id, PeerAddress::name, PeerAddress::grpc)
        .map(
            attribute -> peers.stream().filter(peer -> attribute.apply(peer).equals(node)).toList())
        .filter(found -> !found.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  /** Returns the node's name, or its id if the name is unknown. */
  public String nameOf(String id) {
    return peer(id).map(PeerAddress::name).orElse(id);
  }

  /** Returns the names of the given peers, sorted and separated by commas. */
  public String names(Collection<String> ids) {
    return ids.stream().map(this::nameOf).sorted().collect(Collectors.joining(", "));
  }

  /**
   * Returns whether the given peers are a majority of the voters and, during joint consensus, also
   * of the old voters.
   */
  public boolean isMajority(Set<String> peers) {
    return isMajorityOf(voters, peers)
        && (previousVoters.isEmpty() || isMajorityOf(previousVoters, peers));
  }

  private static boolean isMajorityOf(Set<String> voters, Set<String> peers) {
    return voters.stream().filter(peers::contains).count() * 2 > voters.size();
  }

  /**
   * Returns whether there are exactly three voters, no joint consensus, and the peer is a voter.
   */
  public boolean isOneOfThreeVoters(String id) {
    return voters.size() == 3 && previousVoters.isEmpty() && voters.contains(id);
  }

  public Stream<String> allVoters() {
    return Stream.concat(voters.stream(), previousVoters.stream()).distinct();
  }

  /**
   * Returns the sets in which a quorum needs a majority: the previous voters, if any, and the
   * voters.
   */
  public List<Set<String>> voterSets() {
    return Stream.of(previousVoters, voters).filter(set -> !set.isEmpty()).toList();
  }
}
