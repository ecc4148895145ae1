package io.quorate.server.node.group;

import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.server.api.TopologySource;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Leader and members, as this node knows them, for the clients on its streams. */
final class GroupTopologySource implements TopologySource {
  private final Consensus replicator;
  private final ReplicaStatusPublisher replicas;
  private final String region;
  private final int readWeight;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * @param region of this node; empty = not said
   * @param readWeight this node's share of reads; 0 = none
   */
  GroupTopologySource(
      Consensus replicator, ReplicaStatusPublisher replicas, String region, int readWeight) {
    this.replicator = replicator;
    this.replicas = replicas;
    this.region = region;
    this.readWeight = readWeight;
    replicator.onLeadershipChange(() -> listeners.forEach(Runnable::run));
    replicas.onRotationChange(() -> listeners.forEach(Runnable::run));
  }

  @Override
  public Topology current() {
    Leadership leadership = replicator.leadership();
    Membership membership = replicator.membership();
    Topology.Builder topology =
        Topology.newBuilder()
            .setEpoch(replicator.epoch())
            .setTerm(leadership.term())
            .setSelf(replicator.self());
    // A leader that just takes over lets wait what comes; one that is cut off refuses it.
    // An unconfirmed primary is named, so that clients receive its explanation.
    if (!leadership.leads()
        || leadership.ready()
        || replicator.isTakingOver()
        || replicator.unconfirmedBecause().isPresent()) {
      membership.peer(leadership.leader()).map(PeerAddress::grpc).ifPresent(topology::setLeader);
    }
    for (PeerAddress peer : membership.peers()) {
      TopologyNode.Builder node =
          topology
              .addNodesBuilder()
              .setId(peer.id())
              .setName(peer.name())
              .setAddress(peer.grpc())
              .setVoter(membership.voters().contains(peer.id()))
              .setServing(replicas.serveReads(peer.id()));
      if (peer.id().equals(replicator.self())) {
        node.setRegion(region)
            .setReadWeight(readWeight)
            .setServing(node.getServing() && readWeight > 0);
      }
    }
    return topology.build();
  }

  @Override
  public Subscription onChange(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
