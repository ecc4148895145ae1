package io.quorate.server.node.group;

import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.server.api.TopologySource;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import io.quorate.server.shipping.MirrorTracker;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Supplies this node's view of the leader and the members to the clients that are connected to it.
 */
final class GroupTopologySource implements TopologySource {
  private final Consensus replicator;
  private final ReplicaStatusPublisher replicas;
  private final MemberHealth health;
  private final MirrorTracker mirrors;
  private final String region;
  private final int readWeight;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * Creates a source that notifies its listeners when the leader, the mirrors or the set of
   * replicas serving reads changes.
   *
   * @param region this node's region, or an empty string if none is configured
   * @param readWeight this node's relative share of reads; 0 means that it receives none
   */
  GroupTopologySource(
      Consensus replicator,
      ReplicaStatusPublisher replicas,
      MemberHealth health,
      MirrorTracker mirrors,
      String region,
      int readWeight) {
    this.replicator = replicator;
    this.replicas = replicas;
    this.health = health;
    this.mirrors = mirrors;
    this.region = region;
    this.readWeight = readWeight;
    replicator.onLeadershipChange(() -> listeners.forEach(Runnable::run));
    replicas.onRotationChange(() -> listeners.forEach(Runnable::run));
    health.monitor().onChange(() -> listeners.forEach(Runnable::run));
    mirrors.onTopologyChange(() -> listeners.forEach(Runnable::run));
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
    // Decide whether to advertise this node to clients as the leader. A newly elected leader
    // queues requests, so it is advertised. A partitioned leader rejects them, so it is not. A
    // restarted primary that awaits confirmation from its replicas is advertised, so that clients
    // receive an error that explains the wait.
    if (!leadership.isLeader()
        || leadership.ready()
        || replicator.isBecomingLeader()
        || replicator.unconfirmedReason().isPresent()) {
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
              .setServing(replicas.servesReads(peer.id()));
      if (peer.id().equals(replicator.self())) {
        node.setRegion(region)
            .setReadWeight(readWeight)
            .setServing(node.getServing() && readWeight > 0 && !health.shouldBeAvoided());
      }
    }
    return topology.addAllMirrors(mirrors.topology()).build();
  }

  @Override
  public Subscription onChange(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
