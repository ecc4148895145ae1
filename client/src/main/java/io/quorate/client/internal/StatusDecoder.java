package io.quorate.client.internal;

import static io.quorate.client.internal.ProtoDecoder.instant;
import static io.quorate.client.internal.ProtoDecoder.nonEmpty;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.client.ArchiveStatus;
import io.quorate.client.ClusterStatus;
import io.quorate.client.Election;
import io.quorate.client.MirrorStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationLag;
import io.quorate.client.ReplicationMode;
import io.quorate.client.ReplicationStatus;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.ElectionTimeoutStatus;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.proto.v1.SecurityStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Converts protobuf status messages to the client's API records. */
public final class StatusDecoder {
  private StatusDecoder() {}

  static ClusterStatus cluster(io.quorate.proto.v1.ClusterStatus status) {
    var nodes = status.getNodesList().stream().map(StatusDecoder::node).toList();
    return new AdminResults.ClusterStatus(
        status.getCluster(),
        status.getGroupId(),
        constant(status.getMode(), ClusterStatus.Mode.UNKNOWN),
        status.getEpoch(),
        status.getTerm(),
        nonEmpty(status.getLeader()),
        status.getCommitIndex(),
        new AdminResults.Health(
            status.getWritable(),
            status.getHealthy(),
            nonEmpty(status.getReason()),
            status.getFailureTolerance(),
            status.hasUnreplicated()
                ? Optional.of(unreplicated(status.getUnreplicated()))
                : Optional.empty(),
            status.getWarningsList()),
        status.getSuccessorsList(),
        status.hasReplication()
            ? Optional.of(writeQuorum(status.getReplication()))
            : Optional.empty(),
        replication(status, nodes),
        status.hasBackup() ? Optional.of(backup(status.getBackup())) : Optional.empty(),
        status.hasArchive() ? Optional.of(archive(status.getArchive())) : Optional.empty(),
        nodes,
        status.getMirrorsList().stream().map(StatusDecoder::mirror).toList());
  }

  static MirrorStatus mirror(io.quorate.proto.v1.MirrorStatus mirror) {
    return new AdminResults.MirrorStatus(
        mirror.getName(),
        mirror.getNodeId(),
        mirror.getAddress(),
        nonEmpty(mirror.getHttp()),
        nonEmpty(mirror.getRegion()),
        nonEmpty(mirror.getUpstream())
            .map(name -> new AdminResults.Upstream(name, mirror.getUpstreamId())),
        nonEmpty(mirror.getRepository()),
        constant(mirror.getState(), MirrorStatus.State.UNKNOWN),
        nonEmpty(mirror.getReason()),
        new AdminResults.Position(
            mirror.getTerm(),
            mirror.getAppliedIndex(),
            nonEmpty(mirror.getDigest()),
            instant(mirror.getLastEntryMs())),
        new AdminResults.ReplicationLag(
            count(mirror.hasLagEntries(), mirror.getLagEntries()),
            OptionalLong.empty(),
            OptionalLong.empty(),
            duration(mirror.hasLagMs(), mirror.getLagMs())),
        duration(mirror.hasStalenessMs(), mirror.getStalenessMs()),
        mirror.getServesReads(),
        mirror.getReadWeight(),
        mirror.getBytesReceived(),
        mirror.getFullSyncs(),
        nonEmpty(mirror.getVersion()));
  }

  private static ClusterStatus.Unreplicated unreplicated(UnreplicatedWrites risk) {
    return new AdminResults.Unreplicated(
        risk.getOperations(), risk.getBytes(), duration(true, risk.getAgeMs()));
  }

  private static ClusterStatus.WriteQuorum writeQuorum(ReplicationModeStatus quorum) {
    return new AdminResults.WriteQuorum(
        constant(quorum.getMode(), ReplicationMode.UNKNOWN),
        quorum.getSyncQuorum(),
        quorum.getMembers(),
        quorum.getDesiredMembers(),
        nonEmpty(quorum.getPrimary()),
        quorum.getAutoFailover());
  }

  private static ArchiveStatus archive(io.quorate.proto.v1.ArchiveStatus archive) {
    return new AdminResults.ArchiveStatus(
        archive.getRepository(),
        nonEmpty(archive.getWriter()),
        archive.hasRecoveryPointMs()
            ? Optional.of(
                new AdminResults.RecoveryPoint(
                    archive.getRecoveryPointIndex(),
                    Instant.ofEpochMilli(archive.getRecoveryPointMs()),
                    Duration.ofMillis(archive.getRecoveryPointAgeMs())))
            : Optional.empty(),
        nonEmpty(archive.getError()),
        archive.getFailures(),
        archive.getGaps(),
        nonEmpty(archive.getLastGap()),
        archive.getBytes());
  }

  private static ClusterStatus.Backup backup(BackupStatus backup) {
    return new AdminResults.Backup(
        backup.getRepository(),
        Duration.ofMillis(backup.getIntervalMs()),
        nonEmpty(backup.getLatestId()),
        duration(backup.hasAgeMs(), backup.getAgeMs()),
        backup.getFailures());
  }

  private static ReplicationStatus replication(
      io.quorate.proto.v1.ClusterStatus status, List<NodeStatus> nodes) {
    var summary = status.getSummary();
    var mode = status.hasReplication() ? status.getReplication().getMode() : status.getMode();
    return new AdminResults.ReplicationStatus(
        constant(mode, ReplicationMode.UNKNOWN),
        nodes.stream().filter(node -> node.id().equals(summary.getPrimaryId())).findFirst(),
        nodes.stream().filter(node -> summary.getReplicaIdsList().contains(node.id())).toList(),
        summary.getConnectedReplicas(),
        summary.getUpToDate(),
        duration(summary.hasMaxLagMs(), summary.getMaxLagMs()),
        new AdminResults.ReplicationStats(
            summary.getBytesSent(),
            summary.getBytesReceived(),
            instant(summary.getLastContactMs()),
            count(summary.hasMaxLagOperations(), summary.getMaxLagOperations()),
            count(summary.hasMaxSnapshotBytes(), summary.getMaxSnapshotBytes()),
            status.getNodesList().stream()
                .filter(node -> node.getNodeId().equals(summary.getPrimaryId()))
                .mapToLong(io.quorate.proto.v1.NodeStatus::getReplicationLogSize)
                .findFirst()));
  }

  private static NodeStatus.ElectionTimeout electionTimeout(ElectionTimeoutStatus timeout) {
    return new AdminResults.ElectionTimeout(
        Duration.ofMillis(timeout.getMinMs()),
        Duration.ofMillis(timeout.getMaxMs()),
        timeout.getReason());
  }

  static NodeStatus node(io.quorate.proto.v1.NodeStatus node) {
    return new AdminResults.NodeStatus(
        node.getId(),
        node.getNodeId(),
        new AdminResults.Addresses(
            node.getAddress(), nonEmpty(node.getRaft()), nonEmpty(node.getHttp())),
        nonEmpty(node.getRegion()),
        node.hasReadWeight() ? node.getReadWeight() : 1,
        nonEmpty(node.getVersion()),
        constant(node.getRole(), NodeStatus.Role.UNKNOWN),
        nonEmpty(node.getStandby()).map(kind -> constant(kind, NodeStatus.Standby.UNKNOWN)),
        node.getVoter(),
        constant(node.getState(), NodeStatus.State.UNKNOWN),
        node.getReachable(),
        nonEmpty(node.getReason()),
        new AdminResults.Raft(
            node.getTerm(),
            nonEmpty(node.getLeader()),
            node.getLeaderReady(),
            node.getCommitIndex(),
            node.getAppliedIndex(),
            node.getLogStartIndex(),
            node.getLogBytes(),
            node.hasElectionTimeout()
                ? Optional.of(electionTimeout(node.getElectionTimeout()))
                : Optional.empty()),
        new AdminResults.Storage(
            node.getDurableIndex(),
            count(node.hasOperations(), node.getOperations()),
            count(node.hasKeys(), node.getKeys()),
            count(node.hasDataBytes(), node.getDataBytes()),
            nonEmpty(node.getDigest())
                .map(root -> new AdminResults.Digest(root, node.getDigestIndex())),
            instant(node.getTimeMs())),
        new AdminResults.Progress(
            constant(node.getReplicaState(), ReplicaState.UNKNOWN),
            lag(node),
            duration(node.hasCatchUpMs(), node.getCatchUpMs()),
            instant(node.getLastContactMs()),
            !node.hasServesReads() || node.getServesReads()),
        new AdminResults.Traffic(
            count(node.hasLogBytesSent(), node.getLogBytesSent()),
            node.getLogBytesReceived(),
            node.getBytesReceived(),
            node.getFullSyncs(),
            count(node.hasSnapshotBytes(), node.getSnapshotBytes())),
        node.hasClockOffsetMs()
            ? Optional.of(Duration.ofMillis(node.getClockOffsetMs()))
            : Optional.empty(),
        node.hasSecurity() ? Optional.of(security(node.getSecurity())) : Optional.empty(),
        node.hasMirror() ? Optional.of(mirror(node.getMirror())) : Optional.empty());
  }

  private static NodeStatus.Security security(SecurityStatus security) {
    return new AdminResults.Security(
        constant(security.getTlsMode(), NodeStatus.TlsMode.UNKNOWN),
        security.getAuthEnforced(),
        security.getCertificatesList().stream()
            .<NodeStatus.Certificate>map(certificate ->
                new AdminResults.Certificate(
                    certificate.getPurpose(),
                    certificate.getSubject(),
                    certificate.getSerial(),
                    Instant.ofEpochMilli(certificate.getExpiresMs())))
            .toList(),
        nonEmpty(security.getReloadError()));
  }

  /**
   * Extracts the replication lag from the serialized status of an embedded node, which does not
   * share its protobuf classes with the shaded client.
   */
  public static ReplicationLag lag(byte[] nodeStatus) {
    try {
      return lag(io.quorate.proto.v1.NodeStatus.parseFrom(nodeStatus));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("cannot parse the status of a node", e);
    }
  }

  private static ReplicationLag lag(io.quorate.proto.v1.NodeStatus node) {
    return new AdminResults.ReplicationLag(
        count(node.hasLagEntries(), node.getLagEntries()),
        count(node.hasLagOperations(), node.getLagOperations()),
        count(node.hasLagBytes(), node.getLagBytes()),
        duration(node.hasLagMs(), node.getLagMs()));
  }

  static Election election(io.quorate.proto.v1.Election election) {
    return new AdminResults.Election(
        Instant.ofEpochMilli(election.getTimeMs()),
        election.getTerm(),
        nonEmpty(election.getFrom()),
        election.getTo(),
        election.getTrigger(),
        election.getCause(),
        nonEmpty(election.getKind()).map(kind -> constant(kind, Election.Kind.UNKNOWN)),
        election.getReported(),
        election.getVotes() > 0 ? OptionalInt.of(election.getVotes()) : OptionalInt.empty(),
        new AdminResults.Timing(
            duration(true, election.getDetectedMs()),
            duration(true, election.getElectedMs()),
            duration(true, election.getUnavailableMs())),
        new AdminResults.InFlight(
            count(true, election.getInheritedEntries()),
            count(true, election.getUnknownEntries())));
  }

  /** Returns the constant whose {@code toString} is the label, or the fallback if there is none. */
  private static <E extends Enum<E>> E constant(String label, E fallback) {
    return Stream.of(fallback.getDeclaringClass().getEnumConstants())
        .filter(value -> value.toString().equals(label))
        .findFirst()
        .orElse(fallback);
  }

  private static OptionalLong count(boolean present, long value) {
    return present && value >= 0 ? OptionalLong.of(value) : OptionalLong.empty();
  }

  private static Optional<Duration> duration(boolean present, long ms) {
    return present && ms >= 0 ? Optional.of(Duration.ofMillis(ms)) : Optional.empty();
  }

  static ResyncStatus resync(io.quorate.proto.v1.ResyncReply reply) {
    return new AdminResults.ResyncStatus(
        reply.getState().isEmpty()
            ? ResyncStatus.State.NONE
            : ResyncStatus.State.valueOf(reply.getState().toUpperCase(Locale.ROOT)),
        reply.getMessage(),
        reply.getBytesReceived(),
        reply.getBytesTotal());
  }

  static ScrubReport scrub(io.quorate.proto.v1.ScrubReport report) {
    return new AdminResults.ScrubReport(
        result(report.getResult()),
        report.getIndex(),
        report.getRecords(),
        report.getKeys(),
        report.getBytes(),
        Duration.ofMillis(report.getDurationMs()),
        report.getDifferencesList().stream().map(StatusDecoder::difference).toList(),
        report.getTruncated(),
        report.getNodesList().stream()
            .<ScrubReport.Node>map(node ->
                new AdminResults.Node(node.getId(), result(node.getResult()), node.getReason()))
            .toList());
  }

  private static ScrubReport.Result result(String name) {
    return name.isEmpty()
        ? ScrubReport.Result.NONE
        : ScrubReport.Result.valueOf(name.toUpperCase(Locale.ROOT));
  }

  private static ScrubReport.Difference difference(io.quorate.proto.v1.Difference difference) {
    return new AdminResults.Difference(
        difference.getKind(),
        difference.getCollection(),
        ProtoDecoder.bytes(difference.getKey()),
        difference.getDivergentList(),
        difference.getAbsentList(),
        difference.getCorruptList(),
        difference.getGroups());
  }
}
