package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.json.Json;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Converts the cluster status to JSON. Scripts depend on the field names, so fields may be added
 * but never renamed.
 */
final class StatusJson {
  private StatusJson() {}

  static Json.Fields of(ClusterStatus status) {
    return Json.fields()
        .add("cluster", status.cluster())
        .add("mode", status.mode())
        .add("epoch", status.epoch())
        .add("term", status.term())
        .add("leader", Names.orNull(status.leader()))
        .add("commit_index", status.commitIndex())
        .add("failure_tolerance", status.failureTolerance())
        .add("writable", status.writable())
        .add("reason", status.reason())
        .add("successors", status.successors())
        .add("warnings", status.warnings())
        .add("group_id", status.groupId())
        .add("replication", status.replication().map(StatusJson::replication).orElse(null))
        .add("at_risk", status.atRisk().map(StatusJson::atRisk).orElse(null))
        .add("backup", status.backup().map(StatusJson::backup).orElse(null))
        .add("nodes", status.nodes().stream().map(node -> node(status, node)).toList());
  }

  private static Json.Fields replication(ClusterStatus.Replication replication) {
    return Json.fields()
        .add("mode", replication.mode())
        .add("sync_quorum", replication.syncQuorum())
        .add("members", replication.members())
        .add("wanted", replication.wanted())
        .add("auto_failover", replication.autoFailover());
  }

  private static Json.Fields backup(ClusterStatus.Backup backup) {
    return Json.fields()
        .add("repository", backup.repository())
        .add("interval_ms", backup.interval().toMillis())
        .add("latest_id", Names.orNull(backup.latestId()))
        .add("age_ms", backup.age().map(Duration::toMillis).orElse(null))
        .add("failures", backup.failures());
  }

  private static Json.Fields atRisk(ClusterStatus.AtRisk risk) {
    return Json.fields()
        .add("operations", risk.operations())
        .add("bytes", risk.bytes())
        .add("age_ms", nullIfUnknown(risk.ageMs()));
  }

  private static Json.Fields node(ClusterStatus cluster, NodeStatus node) {
    return Json.fields()
        .add("id", node.id())
        .add("address", node.address())
        .add("role", Names.role(cluster, node))
        .add("voter", node.voter())
        .add("state", node.state())
        .add("reachable", node.reachable())
        .add("term", node.term())
        .add("applied_index", node.appliedIndex())
        .add("durable_index", node.durableIndex())
        .add("lag_entries", nullIfUnknown(node.lagEntries()))
        .add("lag_operations", nullIfUnknown(node.lagOperations()))
        .add("lag_bytes", nullIfUnknown(node.lagBytes()))
        .add("lag_ms", nullIfUnknown(node.lagMs()))
        .add("version", node.version())
        .add("reason", node.reason())
        .add("node_id", node.nodeId())
        .add("raft", node.raft())
        .add("http", node.http())
        .add("leader", Names.orNull(node.leader()))
        .add("leader_ready", node.leaderReady())
        .add("commit_index", node.commitIndex())
        .add("digest", node.digest())
        .add("digest_index", node.digestIndex())
        .add("operations", node.operations())
        .add("keys", node.keys())
        .add("log_start_index", node.logStartIndex())
        .add("log_bytes", node.logBytes())
        .add("log_bytes_received", node.logBytesReceived())
        .add("bytes_received", node.bytesReceived())
        .add("full_syncs", node.fullSyncs())
        .add("time_ms", node.timeMs())
        .add(
            "clock_offset_ms",
            node.clockOffsetMs().isPresent() ? node.clockOffsetMs().getAsLong() : null)
        .add("replica_state", node.replicaState())
        .add("last_heard_ms", nullIfUnknown(node.lastHeardMs()))
        .add("catch_up_ms", nullIfUnknown(node.catchUpMs()))
        .add("log_bytes_sent", nullIfUnknown(node.logBytesSent()))
        .add("checkpoint_bytes", nullIfUnknown(node.checkpointBytes()))
        .add("serves_reads", node.servesReads());
  }

  private static @Nullable Long nullIfUnknown(long measured) {
    return measured < 0 ? null : measured;
  }
}
