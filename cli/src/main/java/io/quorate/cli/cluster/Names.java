package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import org.jspecify.annotations.Nullable;

/**
 * Formats node names and roles for output. The client library uses an empty name to mean no node.
 */
final class Names {
  private Names() {}

  static @Nullable String orNull(String name) {
    return name.isEmpty() ? null : name;
  }

  /**
   * Returns the node's role, using the terms primary and replica unless the cluster is in consensus
   * mode.
   */
  static String role(ClusterStatus cluster, NodeStatus node) {
    if (cluster.mode().equals("consensus")) return node.role();
    return switch (node.role()) {
      case "leader" -> "primary";
      case "learner" -> "replica";
      default -> node.role();
    };
  }

  static String orNone(String name) {
    return name.isEmpty() ? "none" : name;
  }
}
