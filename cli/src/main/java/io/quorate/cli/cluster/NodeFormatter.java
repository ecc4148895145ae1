package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import java.util.stream.Collectors;

/**
 * Formats node names and roles for output. An empty name means that there is no such node, for
 * example no leader.
 */
final class NodeFormatter {
  private NodeFormatter() {}

  /**
   * Returns the node's role for display. In primary-replica mode, the leader is shown as "primary"
   * and a learner as "replica".
   */
  static String role(ClusterStatus cluster, NodeStatus node) {
    if (cluster.mode() == ClusterStatus.Mode.CONSENSUS) return node.role().toString();
    return switch (node.role()) {
      case LEADER -> "primary";
      case LEARNER -> "replica";
      default -> node.role().toString();
    };
  }

  /**
   * Returns a line that lists the standbys. The line is empty in a plain consensus cluster, in
   * which every follower is a hot standby.
   */
  static String standbys(ClusterStatus cluster) {
    var standbys = cluster.nodes().stream().filter(node -> node.standby().isPresent()).toList();
    var allHot =
        standbys.stream().allMatch(node -> node.standby().orElseThrow() == NodeStatus.Standby.HOT);
    if (standbys.isEmpty() || (allHot && cluster.writeQuorum().isEmpty())) return "";
    return standbys.stream()
        .map(node -> "%s (%s)".formatted(node.name(), node.standby().orElseThrow()))
        .collect(Collectors.joining(", ", "standbys: ", "\n"));
  }

  static String orNone(String name) {
    return name.isEmpty() ? "none" : name;
  }
}
