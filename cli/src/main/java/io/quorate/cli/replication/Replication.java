package io.quorate.cli.replication;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/**
 * Presents the cluster status in primary-replica terms: the leader is the primary, and the other
 * data nodes are its replicas.
 */
record Replication(ClusterStatus cluster) {
  Optional<NodeStatus> primary() {
    return cluster.nodes().stream().filter(this::isPrimary).findFirst();
  }

  /** Returns the replicas. A designated primary is excluded even while it is unreachable. */
  List<NodeStatus> replicas() {
    var designatedPrimary =
        cluster.replication().map(ClusterStatus.Replication::primary).orElse("");
    return cluster.nodes().stream()
        .filter(node -> !node.id().equals(designatedPrimary))
        .filter(node -> !isPrimary(node) && !node.role().equals("witness")) // no data on a witness
        .toList();
  }

  private boolean isPrimary(NodeStatus node) {
    return node.id().equals(cluster.leader());
  }

  /**
   * Returns the replica's state for display: Connected, Syncing, Lagging or Disconnected, or
   * Unknown if no state was reported.
   */
  static String state(NodeStatus replica) {
    var state = replica.replicaState();
    return state.isEmpty()
        ? "Unknown"
        : Character.toUpperCase(state.charAt(0)) + state.substring(1);
  }

  /** Returns whether every replica is connected and neither syncing nor lagging. */
  boolean isUpToDate() {
    return primary().isPresent()
        && replicas().stream()
            .allMatch(
                replica ->
                    replica.reachable()
                        && ReplicaState.of(replica.replicaState()) == ReplicaState.CONNECTED);
  }

  long connected() {
    if (primary().isEmpty()) return 0;
    return replicas().stream()
        .filter(replica -> ReplicaState.of(replica.replicaState()).isConnected())
        .count();
  }

  /**
   * Returns the maximum of a value over all replicas, or empty if the value is unknown for all of
   * them.
   */
  OptionalLong max(ToLongFunction<NodeStatus> value) {
    return replicas().stream().mapToLong(value).filter(known -> known >= 0).max();
  }
}
