package io.quorate.server.ratis;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.impl.LogConfiguration;

/** Converts between Quorate's membership types and Ratis' peers and roles. */
final class RaftPeerConverter {
  private RaftPeerConverter() {}

  static List<RaftPeer> of(Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    List<RaftPeer> peers = new ArrayList<>();
    voters.forEach(peer -> peers.add(peer(peer, RaftPeerRole.FOLLOWER)));
    learners.forEach(peer -> peers.add(peer(peer, RaftPeerRole.LISTENER)));
    return peers;
  }

  static LogConfiguration.Epoch epoch(GroupSpec group) {
    GroupSpec initial = group.withInitialVoters();
    return new LogConfiguration.Epoch(of(initial.voters(), initial.learners()), group.termBefore());
  }

  private static RaftPeer peer(PeerAddress peer, RaftPeerRole role) {
    // All peers have the same priority, because a Ratis leader automatically yields to a peer with
    // a higher one.
    return RaftPeer.newBuilder()
        .setId(peer.id())
        .setAddress(peer.raft())
        .setClientAddress(peer.grpc())
        .setStartupRole(role)
        .build();
  }

  static Role role(RaftPeerRole role) {
    return switch (role) {
      case LEADER -> Role.LEADER;
      case FOLLOWER -> Role.FOLLOWER;
      case CANDIDATE -> Role.CANDIDATE;
      case LISTENER -> Role.LEARNER;
      case UNRECOGNIZED -> Role.NONE;
    };
  }

  /**
   * Converts a Ratis configuration to a {@link Membership}.
   *
   * @param names the registered names and addresses by peer ID; may be incomplete
   */
  static Membership membership(RaftConfiguration configuration, Map<String, PeerAddress> names) {
    Collection<RaftPeer> voters = configuration.getCurrentPeers(RaftPeerRole.FOLLOWER);
    Collection<RaftPeer> previous = configuration.getPreviousPeers(RaftPeerRole.FOLLOWER);
    Collection<RaftPeer> learners = configuration.getCurrentPeers(RaftPeerRole.LISTENER);
    Map<String, PeerAddress> peers = new TreeMap<>();
    for (Collection<RaftPeer> subset : List.of(previous, learners, voters)) {
      subset.forEach(peer -> peers.put(peer.getId().toString(), address(peer, names)));
    }
    return new Membership(ids(voters), ids(previous), ids(learners), List.copyOf(peers.values()));
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream()
        .map(peer -> peer.getId().toString())
        .collect(Collectors.toUnmodifiableSet());
  }

  static PeerAddress address(RaftPeer peer, Map<String, PeerAddress> names) {
    String id = peer.getId().toString();
    PeerAddress known = names.get(id);
    // Prefer the registry, because Ratis keeps the old address of a member that has moved.
    return known != null
        ? known
        : new PeerAddress(id, id, peer.getClientAddress(), peer.getAddress(), "");
  }
}
