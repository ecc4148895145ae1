package io.quorate.cli.replication;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/** A cluster as one node that orders the writes, and the others, which are its replicas. */
record Replication(ClusterStatus cluster) {
  Optional<NodeStatus> primary() {
    return cluster.nodes().stream().filter(this::isPrimary).findFirst();
  }

  /** A primary that does not answer is none of them. */
  List<NodeStatus> replicas() {
    var appointed = cluster.replication().map(ClusterStatus.Replication::primary).orElse("");
    return cluster.nodes().stream()
        .filter(node -> !node.id().equals(appointed))
        .filter(node -> !isPrimary(node) && !node.role().equals("witness")) // which has no data
        .toList();
  }

  private boolean isPrimary(NodeStatus node) {
    return node.id().equals(cluster.leader());
  }

  /** Connected, Syncing, Lagging, Disconnected; Unknown while nobody can tell. */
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

  /** The largest of the replicas' values; empty = not known of any. */
  OptionalLong most(ToLongFunction<NodeStatus> value) {
    return replicas().stream().mapToLong(value).filter(known -> known >= 0).max();
  }
}
