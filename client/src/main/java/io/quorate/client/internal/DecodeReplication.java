package io.quorate.client.internal;

import io.quorate.client.Replica;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationLag;
import io.quorate.client.ReplicationStats;
import io.quorate.client.ReplicationStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Derives replication status and statistics from a cluster status. The leader is reported as the
 * primary, and the other data nodes as replicas.
 */
record DecodeReplication(ClusterStatus cluster) {
  ReplicationStatus status() {
    var primary = primary();
    return new ReplicationStatus(
        cluster.hasReplication() ? cluster.getReplication().getMode() : cluster.getMode(),
        cluster.getLeader(),
        primary.map(NodeStatus::getAddress).orElse(""),
        connected(),
        primary.map(NodeStatus::getOperations).orElse(-1L),
        logSize(),
        maxOverReplicas(node -> lag(node).timeMs().orElse(-1)));
  }

  ReplicationStats stats() {
    var primary = primary();
    return new ReplicationStats(
        replicaNodes().mapToLong(NodeStatus::getLogBytesSent).sum(),
        replicaNodes()
            .mapToLong(node -> node.getLogBytesReceived() + node.getBytesReceived())
            .sum(),
        primary.map(NodeStatus::getTimeMs).filter(ms -> ms > 0).map(Instant::ofEpochMilli),
        maxOverReplicas(node -> lag(node).operations().orElse(-1)),
        maxOverReplicas(node -> node.hasCheckpointBytes() ? node.getCheckpointBytes() : -1),
        connected(),
        primary.map(NodeStatus::getOperations).orElse(-1L),
        logSize());
  }

  List<Replica> replicas() {
    return replicaNodes().map(DecodeReplication::replica).toList();
  }

  private Optional<NodeStatus> primary() {
    return cluster.getNodesList().stream()
        .filter(node -> node.getId().equals(cluster.getLeader()))
        .findFirst();
  }

  private Stream<NodeStatus> replicaNodes() {
    return cluster.getNodesList().stream()
        .filter(node -> !node.getId().equals(cluster.getLeader()))
        .filter(node -> !node.getId().equals(cluster.getReplication().getPrimary()))
        .filter(node -> !node.getRole().equals("witness")); // witnesses store no data
  }

  private int connected() {
    if (cluster.getLeader().isEmpty()) return 0;
    return (int)
        replicaNodes().map(DecodeReplication::state).filter(ReplicaState::isConnected).count();
  }

  /**
   * Returns the primary's replication log size, or -1 if it is unknown. Older servers do not report
   * it.
   */
  private long logSize() {
    return primary().map(NodeStatus::getReplicationLogSize).filter(size -> size > 0).orElse(-1L);
  }

  private long maxOverReplicas(ToLongFunction<NodeStatus> metric) {
    return replicaNodes().mapToLong(metric).max().orElse(-1);
  }

  private static Replica replica(NodeStatus node) {
    return new Replica(
        node.getNodeId(),
        node.getId(),
        node.getAddress(),
        state(node),
        node.getReachable() ? node.getOperations() : -1,
        lag(node),
        Optional.of(node.getCatchUpMs())
            .filter(ms -> node.hasCatchUpMs() && ms >= 0)
            .map(Duration::ofMillis),
        Optional.of(node.getLastHeardMs())
            .filter(ms -> node.hasLastHeardMs())
            .map(Instant::ofEpochMilli),
        !node.hasServesReads() || node.getServesReads());
  }

  static ReplicationLag lag(NodeStatus node) {
    return ReplicationLag.of(
        node.hasLagOperations() ? node.getLagOperations() : -1,
        node.hasLagBytes() ? node.getLagBytes() : -1,
        node.hasLagMs() ? node.getLagMs() : -1);
  }

  private static ReplicaState state(NodeStatus node) {
    return ReplicaState.of(node.getReplicaState());
  }
}
