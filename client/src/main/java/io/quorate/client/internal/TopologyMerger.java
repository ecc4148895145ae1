package io.quorate.client.internal;

import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Merges the cluster topologies that different nodes push to the client, to determine which members
 * may serve reads. A follower's information about other nodes may be stale. This class therefore
 * trusts only the leader about which members are lagging, and only each node itself about its own
 * region and read weight. Confined to the event loop.
 */
final class TopologyMerger {
  /** Each node's latest description of itself, by node ID. */
  private final Map<String, TopologyNode> selfReported = new HashMap<>();

  private final Set<String> lagging = new HashSet<>();

  /**
   * Records a topology that a node has pushed to the client. Returns a copy in which each member's
   * lag status comes from the leader and its read settings come from the member itself, where those
   * reports are available.
   */
  Topology merge(Topology pushed) {
    for (var node : pushed.getNodesList()) {
      if (node.getId().equals(pushed.getSelf())) {
        selfReported.put(node.getId(), node);
        if (node.getAddress().equals(pushed.getLeader())) {
          onLeaderTopology(pushed);
        }
      }
    }
    var merged = pushed.toBuilder().clearNodes();
    pushed.getNodesList().forEach(node -> merged.addNodes(best(node)));
    return merged.build();
  }

  private void onLeaderTopology(Topology pushed) {
    lagging.clear();
    for (var node : pushed.getNodesList()) {
      if (!node.getServing() && !node.getId().equals(pushed.getSelf())) {
        lagging.add(node.getId());
      }
    }
    selfReported
        .keySet()
        .retainAll(pushed.getNodesList().stream().map(TopologyNode::getId).toList());
  }

  private TopologyNode best(TopologyNode node) {
    var self = selfReported.getOrDefault(node.getId(), TopologyNode.getDefaultInstance());
    var best = node.toBuilder().setRegion(self.getRegion());
    if (self.hasReadWeight()) {
      best.setReadWeight(self.getReadWeight());
    }
    var servesReads = self.getId().isEmpty() || self.getServing();
    return best.setServing(servesReads && !lagging.contains(node.getId())).build();
  }
}
