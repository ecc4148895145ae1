package io.quorate.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicationSummary;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Computes the cluster's health and replication summary from the status of its members. The server
 * computes these figures, and the HTTP API, the Java client and the command line display them.
 */
public final class ClusterStatusSummarizer {
  private ClusterStatusSummarizer() {}

  /**
   * Computes the health flag and the replication summary from the other fields of a cluster status,
   * sets them, and returns the builder.
   */
  public static ClusterStatus.Builder addTo(ClusterStatus.Builder status) {
    boolean allRunning =
        status.getNodesList().stream()
            .allMatch(node -> node.getReachable() && NodeState.of(node) == NodeState.RUNNING);
    boolean configurationsMatch =
        status.getNodesList().stream()
            .allMatch(node -> node.getConfigurationMismatchesCount() == 0);
    return status
        .setHealthy(status.getWritable() && allRunning && configurationsMatch)
        .setSummary(summary(status));
  }

  private static ReplicationSummary summary(ClusterStatus.Builder status) {
    List<NodeStatus> replicas =
        status.getNodesList().stream()
            .filter(node -> !node.getId().equals(status.getLeader()))
            .filter(node -> !node.getId().equals(status.getReplication().getPrimary()))
            .filter(node -> NodeRole.of(node) != NodeRole.WITNESS)
            .toList();
    ReplicationSummary.Builder summary =
        ReplicationSummary.newBuilder()
            .addAllReplicaIds(replicas.stream().map(NodeStatus::getNodeId).toList())
            .setBytesReceived(
                replicas.stream()
                    .mapToLong(node -> node.getLogBytesReceived() + node.getBytesReceived())
                    .sum());
    status.getNodesList().stream()
        .filter(node -> node.getId().equals(status.getLeader()))
        .min(Comparator.comparing(node -> !node.getReachable()))
        .ifPresent(leader ->
            summary
                .setPrimaryId(leader.getNodeId())
                .setBytesSent(leader.getBytesSent())
                .setConnectedReplicas(
                    (int) replicas.stream().filter(node -> state(node).isConnected()).count())
                .setUpToDate(replicas.stream().allMatch(ClusterStatusSummarizer::isUpToDate)));
    max(replicas, NodeStatus::hasLagMs, NodeStatus::getLagMs).ifPresent(summary::setMaxLagMs);
    max(replicas, NodeStatus::hasLagOperations, NodeStatus::getLagOperations)
        .ifPresent(summary::setMaxLagOperations);
    max(replicas, NodeStatus::hasSnapshotBytes, NodeStatus::getSnapshotBytes)
        .ifPresent(summary::setMaxSnapshotBytes);
    max(replicas, NodeStatus::hasLastContactMs, NodeStatus::getLastContactMs)
        .ifPresent(summary::setLastContactMs);
    return summary.build();
  }

  private static ReplicaState state(NodeStatus replica) {
    return ReplicaState.of(replica.getReplicaState());
  }

  private static boolean isUpToDate(NodeStatus replica) {
    return replica.getReachable() && state(replica) == ReplicaState.CONNECTED;
  }

  /** Returns the largest known value of a field. An absent or negative value is unknown. */
  private static OptionalLong max(
      List<NodeStatus> nodes, Predicate<NodeStatus> isPresent, ToLongFunction<NodeStatus> field) {
    return nodes.stream().filter(isPresent).mapToLong(field).filter(value -> value >= 0).max();
  }
}
