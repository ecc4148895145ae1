package io.quorate.cli.cluster;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import io.quorate.json.Json;
import java.time.Duration;
import java.time.Instant;

/**
 * Converts the cluster status to JSON. Scripts depend on the field names, so fields may be added
 * but never renamed.
 */
public final class StatusJson {
  private StatusJson() {}

  public static Json.Fields of(ClusterStatus status) {
    var health = status.health();
    return Json.fields()
        .add("cluster", status.cluster())
        .add("mode", status.mode())
        .add("epoch", status.epoch())
        .add("term", status.term())
        .add("leader", status.leader())
        .add("commit_index", status.commitIndex())
        .add("failure_tolerance", health.failureTolerance())
        .add("writable", health.writable())
        .add("healthy", health.healthy())
        .add("reason", health.reason().orElse(""))
        .add("successors", status.successors())
        .add("warnings", health.warnings())
        .add("group_id", status.groupId())
        .add("replication", status.writeQuorum().map(StatusJson::writeQuorum))
        .add("unreplicated", health.unreplicated().map(StatusJson::unreplicated))
        .add("backup", status.backup().map(StatusJson::backup))
        .add("archive", status.archive().map(ArchiveReport::json))
        .add("nodes", status.nodes().stream().map(node -> node(status, node)).toList())
        .add("mirrors", TopologyTree.mirrors(status).stream().map(MirrorFormatter::json).toList());
  }

  private static Json.Fields writeQuorum(ClusterStatus.WriteQuorum quorum) {
    return Json.fields()
        .add("mode", quorum.mode())
        .add("sync_quorum", quorum.syncQuorum())
        .add("members", quorum.members())
        .add("desired_members", quorum.desiredMembers())
        .add("auto_failover", quorum.autoFailover());
  }

  private static Json.Fields backup(ClusterStatus.Backup backup) {
    return Json.fields()
        .add("repository", backup.repository())
        .add("interval_ms", backup.interval().toMillis())
        .add("latest_id", backup.latestId())
        .add("age_ms", backup.age().map(Duration::toMillis))
        .add("failures", backup.failures());
  }

  private static Json.Fields unreplicated(ClusterStatus.Unreplicated risk) {
    return Json.fields()
        .add("operations", risk.operations())
        .add("bytes", risk.bytes())
        .add("age_ms", risk.age().map(Duration::toMillis));
  }

  private static Json.Fields node(ClusterStatus cluster, NodeStatus node) {
    var raft = node.raft();
    var storage = node.storage();
    var progress = node.progress();
    var traffic = node.traffic();
    return Json.fields()
        .add("id", node.name())
        .add("address", node.address())
        .add("role", NodeFormatter.role(cluster, node))
        .add("standby", node.standby())
        .add("voter", node.voter())
        .add("state", node.state())
        .add("reachable", node.reachable())
        .add("term", raft.term())
        .add("applied_index", raft.appliedIndex())
        .add("durable_index", storage.durableIndex())
        .add("lag_entries", progress.lag().entries())
        .add("lag_operations", progress.lag().operations())
        .add("lag_bytes", progress.lag().bytes())
        .add("lag_ms", progress.lag().time().map(Duration::toMillis))
        .add("version", node.version().orElse(""))
        .add("reason", node.reason().orElse(""))
        .add("node_id", node.id())
        .add("raft", node.addresses().raft().orElse(""))
        .add("http", node.addresses().http().orElse(""))
        .add("region", node.region())
        .add("leader", raft.leader())
        .add("leader_ready", raft.leaderReady())
        .add("commit_index", raft.commitIndex())
        .add("digest", storage.digest().map(NodeStatus.Digest::root).orElse(""))
        .add("digest_index", storage.digest().map(NodeStatus.Digest::index).orElse(0L))
        .add("operations", storage.operations())
        .add("keys", storage.keys())
        .add("data_bytes", storage.bytes())
        .add("log_start_index", raft.logStartIndex())
        .add("log_bytes", raft.logBytes())
        .add("log_bytes_received", traffic.logBytesReceived())
        .add("bytes_received", traffic.snapshotBytesReceived())
        .add("full_syncs", traffic.fullSyncs())
        .add("time_ms", storage.clusterTime().map(Instant::toEpochMilli).orElse(0L))
        .add("clock_offset_ms", node.clockOffset().map(Duration::toMillis))
        .add("replica_state", progress.state() == ReplicaState.UNKNOWN ? "" : progress.state())
        .add("last_contact_ms", progress.lastContact().map(Instant::toEpochMilli))
        .add("catch_up_ms", progress.catchUp().map(Duration::toMillis))
        .add("log_bytes_sent", traffic.logBytesSent())
        .add("snapshot_bytes", traffic.lastSnapshotBytes())
        .add("serves_reads", node.receivesReads())
        .add("security", node.security().map(StatusJson::security));
  }

  private static Json.Fields security(NodeStatus.Security security) {
    return Json.fields()
        .add("tls_mode", security.tlsMode())
        .add("auth_enforced", security.authEnforced())
        .add("reload_error", security.reloadError())
        .add(
            "certificates", security.certificates().stream().map(StatusJson::certificate).toList());
  }

  private static Json.Fields certificate(NodeStatus.Certificate certificate) {
    return Json.fields()
        .add("purpose", certificate.purpose())
        .add("subject", certificate.subject())
        .add("serial", certificate.serial())
        .add("expires_ms", certificate.expires().toEpochMilli());
  }
}
