package io.quorate.client.internal;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts protobuf status messages to the client's API records. */
final class DecodeStatus {
  private DecodeStatus() {}

  static ClusterStatus cluster(io.quorate.proto.v1.ClusterStatus status) {
    return new ClusterStatus(
        status.getCluster(),
        status.getGroupId(),
        status.getMode(),
        status.getEpoch(),
        status.getTerm(),
        status.getLeader(),
        status.getCommitIndex(),
        status.getFailureTolerance(),
        status.getWritable(),
        status.getReason(),
        status.getSuccessorsList(),
        status.getWarningsList(),
        status.hasReplication()
            ? Optional.of(replication(status.getReplication()))
            : Optional.empty(),
        status.hasAtRisk() ? Optional.of(atRisk(status.getAtRisk())) : Optional.empty(),
        status.hasBackup() ? Optional.of(backup(status.getBackup())) : Optional.empty(),
        status.getNodesList().stream().map(DecodeStatus::node).toList());
  }

  private static ClusterStatus.Backup backup(io.quorate.proto.v1.BackupStatus backup) {
    return new ClusterStatus.Backup(
        backup.getRepository(),
        Duration.ofMillis(backup.getIntervalMs()),
        backup.getLatestId(),
        backup.hasAgeMs() ? Optional.of(Duration.ofMillis(backup.getAgeMs())) : Optional.empty(),
        backup.getFailures());
  }

  private static ClusterStatus.AtRisk atRisk(io.quorate.proto.v1.UnreplicatedWrites risk) {
    return new ClusterStatus.AtRisk(risk.getOperations(), risk.getBytes(), risk.getAgeMs());
  }

  static NodeStatus node(io.quorate.proto.v1.NodeStatus status) {
    return new NodeStatus(
        status.getId(),
        status.getNodeId(),
        status.getAddress(),
        status.getRaft(),
        status.getHttp(),
        status.getRole(),
        status.getVoter(),
        status.getState(),
        status.getReachable(),
        status.getReason(),
        status.getLeader(),
        status.getLeaderReady(),
        status.getTerm(),
        status.getAppliedIndex(),
        status.getDurableIndex(),
        status.getCommitIndex(),
        status.hasLagEntries() ? status.getLagEntries() : -1,
        status.hasLagOperations() ? status.getLagOperations() : -1,
        status.hasLagBytes() ? status.getLagBytes() : -1,
        status.getLagMs(),
        status.getVersion(),
        status.getDigest(),
        status.getDigestIndex(),
        status.getOperations(),
        status.getLogStartIndex(),
        status.getLogBytes(),
        status.getTimeMs(),
        status.hasClockOffsetMs()
            ? OptionalLong.of(status.getClockOffsetMs())
            : OptionalLong.empty(),
        status.getKeys(),
        status.getBytesReceived(),
        status.getFullSyncs(),
        status.getLogBytesReceived(),
        status.getReplicaState(),
        status.hasLastHeardMs() ? status.getLastHeardMs() : -1,
        status.hasCatchUpMs() ? status.getCatchUpMs() : -1,
        status.hasLogBytesSent() ? status.getLogBytesSent() : -1,
        status.hasCheckpointBytes() ? status.getCheckpointBytes() : -1,
        !status.hasServesReads() || status.getServesReads());
  }

  private static ClusterStatus.Replication replication(
      io.quorate.proto.v1.ReplicationModeStatus rule) {
    return new ClusterStatus.Replication(
        rule.getMode(),
        rule.getSyncQuorum(),
        rule.getMembers(),
        rule.getDesiredMembers(),
        rule.getPrimary(),
        rule.getAutoFailover());
  }

  static ResyncStatus resync(io.quorate.proto.v1.ResyncReply reply) {
    return new ResyncStatus(
        reply.getState().isEmpty()
            ? ResyncStatus.State.NONE
            : ResyncStatus.State.valueOf(reply.getState().toUpperCase(Locale.ROOT)),
        reply.getMessage(),
        reply.getBytesReceived(),
        reply.getBytesTotal());
  }

  static ScrubReport scrub(io.quorate.proto.v1.ScrubReport report) {
    return new ScrubReport(
        result(report.getResult()),
        report.getIndex(),
        report.getRecords(),
        report.getKeys(),
        report.getBytes(),
        Duration.ofMillis(report.getTookMs()),
        report.getDifferencesList().stream().map(DecodeStatus::difference).toList(),
        report.getTruncated(),
        report.getNodesList().stream()
            .map(
                node ->
                    new ScrubReport.Node(node.getId(), result(node.getResult()), node.getReason()))
            .toList());
  }

  private static ScrubReport.Result result(String name) {
    return name.isEmpty()
        ? ScrubReport.Result.NONE
        : ScrubReport.Result.valueOf(name.toUpperCase(Locale.ROOT));
  }

  private static ScrubReport.Difference difference(io.quorate.proto.v1.Difference difference) {
    return new ScrubReport.Difference(
        difference.getKind(),
        difference.getCollection(),
        Decode.bytes(difference.getKey()),
        difference.getDivergentList(),
        difference.getAbsentList(),
        difference.getCorruptList(),
        difference.getGroups());
  }
}
