package io.quorate.server.cluster.status;

import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Merges the nodes' reports on their scheduled backups into the cluster status. */
final class BackupSummary {
  /**
   * A backup is overdue when the latest one is older than this multiple of the backup interval. The
   * Prometheus alert rule uses the same factor.
   */
  private static final double OVERDUE = 1.5;

  private BackupSummary() {}

  static void addTo(ClusterStatus.Builder status, Collection<NodeStatus> nodes) {
    List<NodeStatus> scheduling =
        nodes.stream()
            .filter(NodeStatus::hasBackup)
            .sorted(Comparator.comparing(NodeStatus::getId))
            .toList();
    if (scheduling.isEmpty()) {
      return;
    }
    List<BackupStatus> reports = scheduling.stream().map(NodeStatus::getBackup).toList();
    BackupStatus freshest =
        Collections.min(
            reports,
            Comparator.comparingLong(
                report -> report.hasAgeMs() ? report.getAgeMs() : Long.MAX_VALUE));
    String refusal = Collections.max(reports.stream().map(BackupStatus::getRefusal).toList());
    if (!refusal.isEmpty()) {
      status.addWarnings(refusal);
    }
    status.setBackup(
        freshest.toBuilder()
            .clearError()
            .setRefusal(refusal)
            .setFailures(reports.stream().mapToLong(BackupStatus::getFailures).sum()));
    if (freshest.getAgeMs() > OVERDUE * freshest.getIntervalMs()) {
      status.addWarnings(
          "a backup is overdue: the latest one, %s, is older than backup.interval allows"
              .formatted(freshest.getLatestId()));
    }
    for (NodeStatus node : scheduling) {
      if (!node.getBackup().getError().isEmpty()) {
        status.addWarnings(
            "scheduled backup failed on %s: %s"
                .formatted(node.getId(), node.getBackup().getError()));
      }
    }
  }
}
