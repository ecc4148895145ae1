package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import org.jspecify.annotations.Nullable;

/** Formats node names and roles for output. An empty name means no node. */
final class NodeNames {
  private NodeNames() {}

  static @Nullable String orNull(String name) {
    return name.isEmpty() ? null : name;
  }

  /**
   * Returns the node's role, using the terms primary and replica unless the cluster is in consensus
   * mode.
   */
  static String role(ClusterStatus cluster, NodeStatus node) {
    if (cluster.mode() == ClusterStatus.Mode.CONSENSUS) return node.role().toString();
    return switch (node.role()) {
      case LEADER -> "primary";
      case LEARNER -> "replica";
      default -> node.role().toString();
    };
  }

  static String orNone(String name) {
    return name.isEmpty() ? "none" : name;
  }
}
