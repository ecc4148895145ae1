package io.quorate.server.backup;

import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Describes the clusters in a repository, so that the operator can choose one to restore. */
final class ClusterChoice {
  private ClusterChoice() {}

  /** Returns the error for an ambiguous restore. It has a line for each cluster, oldest first. */
  static RequestException refusal(BackupStore store, BackupCatalog catalog) {
    List<BackupCatalog.Cluster> clusters =
        catalog.current().stream()
            .filter(cluster -> !catalog.timeline(cluster).isEmpty())
            .sorted(Comparator.comparing(cluster -> catalog.timeline(cluster).getFirst().time()))
            .toList();
    var message =
        new StringBuilder(
            "%s has backups of %d clusters; choose one, to use its latest point by default:"
                .formatted(store.repository(), clusters.size()));
    for (BackupCatalog.Cluster cluster : clusters) {
      message.append(
          "\n  %s  %s %s"
              .formatted(
                  store.selector(cluster.groupId()),
                  RestorableRange.formatTime(
                      catalog.timeline(cluster).getFirst().time().toEpochMilli()),
                  latestPoint(store, cluster)));
    }
    return RequestException.refused(message.toString());
  }

  private static String latestPoint(BackupStore store, BackupCatalog.Cluster cluster) {
    try {
      RestorePlan plan = RestorePlanner.of(store.ofCluster(cluster.groupId())).latest();
      BackupManifest backup = plan.backup();
      return String.format(
          Locale.ROOT,
          "to %s: %s and %s (%.1f MiB) in the last backup, plus %s",
          RestorableRange.formatTime(
              Math.max(plan.time().toEpochMilli(), plan.chain().completeUntilMs())),
          count(backup.keys(), "key", "keys"),
          count(backup.documents(), "document", "documents"),
          backup.sizeBytes() / (double) (1 << 20),
          count(plan.entries(), "archived entry", "archived entries"));
    } catch (IOException | RequestException e) {
      return "onward, but " + ExceptionMessages.of(e);
    }
  }

  private static String count(long count, String one, String many) {
    return String.format(Locale.ROOT, "%,d %s", count, count == 1 ? one : many);
  }
}
