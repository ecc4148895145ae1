package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Merges the nodes' reports on the continuous archive into the cluster status. Followers remember
 * the leader's recovery point, so it remains known while there is no leader.
 */
final class ArchiveSummary {
  private ArchiveSummary() {}

  /** Adds the archive and its warnings to a status in which the leader has already been set. */
  static void addTo(ClusterStatus.Builder status, Collection<NodeStatus> nodes) {
    List<NodeStatus> archiving = nodes.stream().filter(NodeStatus::hasArchive).toList();
    if (archiving.isEmpty()) {
      return;
    }
    List<ArchiveStatus> reports = archiving.stream().map(NodeStatus::getArchive).toList();
    String leader = status.getLeader();
    Optional<ArchiveStatus> writer =
        reports.stream().filter(it -> !leader.isEmpty() && it.getWriter().equals(leader)).findAny();
    ArchiveStatus freshest =
        writer
            .filter(it -> it.hasRecoveryPointMs() || !it.getError().isEmpty())
            .orElseGet(() ->
                Collections.max(
                    reports, Comparator.comparingLong(ArchiveStatus::getRecoveryPointMs)));
    boolean offOnLeader =
        nodes.stream().anyMatch(node -> node.getId().equals(leader) && !node.hasArchive());
    String error =
        writer
            .map(ArchiveStatus::getError)
            .orElse(
                offOnLeader
                    ? "backup.archive is not set on the leader, " + leader
                    : "the cluster has no leader that is ready");
    status.setArchive(
        freshest.toBuilder()
            .setWriter(writer.map(ArchiveStatus::getWriter).orElse(""))
            .setError(error)
            .setFailures(reports.stream().mapToLong(ArchiveStatus::getFailures).sum())
            .setGaps(reports.stream().mapToLong(ArchiveStatus::getGaps).sum())
            .setBytes(reports.stream().mapToLong(ArchiveStatus::getBytes).sum())
            // A description starts with its time, so the last one in order is the latest.
            .setLastGap(Collections.max(reports.stream().map(ArchiveStatus::getLastGap).toList())));
    if (!error.isEmpty() && !status.getWarningsList().contains(error)) {
      status.addWarnings("the archive's recovery point is not advancing: " + error);
    }
    if (reports.stream().map(ArchiveStatus::getRepository).distinct().count() > 1) {
      status.addWarnings(
          "the nodes archive to different repositories, so a leader change can cause a gap: "
              + archiving.stream()
                  .map(node -> node.getId() + " to " + node.getArchive().getRepository())
                  .sorted()
                  .collect(Collectors.joining(", ")));
    }
  }
}
