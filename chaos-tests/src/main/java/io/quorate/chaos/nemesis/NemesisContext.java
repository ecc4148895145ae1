package io.quorate.chaos.nemesis;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.chaos.fault.WallClockSkew;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The cluster that a nemesis acts on, and the fault injection resources set up for it. Not
 * thread-safe.
 *
 * @param reserved the nodes that an active fault has reserved; initially empty
 */
public record NemesisContext(
    Cluster cluster,
    SplittableRandom random,
    Optional<VirtualNetwork> network,
    Map<ClusterNode, LoopDisk> disks,
    Optional<WallClockSkew> clock,
    Set<ClusterNode> reserved) {

  /**
   * Reserves the leader as the target of a fault and returns it. If another active fault already
   * targets the leader, reserves a different node instead. The caller must release the node.
   */
  ClusterNode reserveLeader() {
    var leader = cluster.leader();
    return reserved.contains(leader) ? reserveFollower() : reserve(leader);
  }

  /**
   * Reserves a random follower as the target of a fault and returns it. Falls back to the leader if
   * other faults already target all followers.
   */
  ClusterNode reserveFollower() {
    var leader = cluster.leader();
    var free = cluster.nodes().stream().filter(node -> !reserved.contains(node)).toList();
    var followers = free.stream().filter(node -> node != leader).toList();
    var candidates = followers.isEmpty() ? free : followers;
    return reserve(candidates.get(random.nextInt(candidates.size())));
  }

  /** Reserves a random node, which may be the leader, as the target of a fault and returns it. */
  ClusterNode reserveAny() {
    return random.nextInt(cluster.nodes().size()) == 0 ? reserveLeader() : reserveFollower();
  }

  private ClusterNode reserve(ClusterNode node) {
    reserved.add(node);
    return node;
  }

  void release(ClusterNode node) {
    reserved.remove(node);
  }
}
