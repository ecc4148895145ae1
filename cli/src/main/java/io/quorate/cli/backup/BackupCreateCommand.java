package io.quorate.cli.backup;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.internal.ClientImpl;
import io.quorate.harness.text.DurationFormat;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.peer.BackupSnapshotDownloader;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "create",
    description = {
      "Backs up a node's data to a repository while the cluster stays online.",
      "Backups are incremental: files that are already in the repository are not copied again. A"
          + " backup is complete only after it has been reopened and the digest of its records"
          + " matches the cluster's digest."
    },
    footer = {"", "Example:", "  quorate backup create /mnt/backups"})
final class BackupCreateCommand extends ClientCommand {
  private static final String REPLICA = "replica";

  @Mixin private RepositoryOptions repository = new RepositoryOptions();

  @Option(
      names = "--from",
      paramLabel = "NODE",
      description =
          "Node to back up. The default, replica, prefers the replica used for the previous backup"
              + " if it is healthy, because most of its files are already in the repository.")
  private String from = REPLICA;

  @Option(
      names = "--change-key",
      description =
          "Makes the given --key-file, or no encryption, the repository's new setting. Without this"
              + " option a key mismatch is rejected. Existing backups keep their keys.")
  private boolean changeKey;

  @Option(
      names = "--max-rate",
      paramLabel = "MIB",
      description =
          "Limits copying, storing and verifying to this many MiB per second in total; 0 means no"
              + " limit (default: ${DEFAULT-VALUE}).")
  private int maxRate = BackupSettings.DEFAULT_MIB_PER_SECOND;

  @Override
  protected int run(QuorateClient client) throws Exception {
    repository.checkOwner();
    var startedAt = System.nanoTime();
    var status = status(client);
    try (var progress = new BackupProgressPrinter(terminal());
        var source = new BackupSnapshotDownloader(((ClientImpl) client)::openChannel)) {
      var backups = repository.open(progress);
      var earlier = backups.list();
      var node = selectNode(status, earlier);
      var result =
          new BackupJob(
                  backups, source, new BackupJob.Options(false, changeKey, (long) maxRate << 20))
              .run(
                  new BackupJob.Source(
                      status.cluster(),
                      status.groupId(),
                      node.name(),
                      node.address(),
                      // If the node serves reads, back it up at the cluster's commit index, so
                      // that the backup contains every write acknowledged so far.
                      node.progress().servesReads()
                          ? status.commitIndex()
                          : node.raft().appliedIndex()));
      progress.clear();
      report(result, Duration.ofNanos(System.nanoTime() - startedAt));
      warnIfShared(earlier, result.entry());
      return ExitCode.OK;
    }
  }

  /** Reads the status. A denial names the permission for the backup, not for this first step. */
  private static ClusterStatus status(QuorateClient client) {
    try {
      return client.admin().status();
    } catch (PermissionDeniedException e) {
      throw CommandFailure.of(
          ExitCode.FAILED,
          e.code().name(),
          "user %s does not have the admin permission on the cluster, which backups require"
              .formatted(client.admin().auth().whoAmI().name()));
    }
  }

  private NodeStatus selectNode(ClusterStatus status, List<BackupStore.Listed> earlier) {
    if (!from.equals(REPLICA)) {
      return status.nodes().stream()
          .filter(node -> node.name().equals(from))
          .findFirst()
          .orElseThrow(() ->
              CommandFailure.failed(
                  "node '%s' not found; the nodes are %s"
                      .formatted(from, status.nodes().stream().map(NodeStatus::name).toList())));
    }
    var last = earlier.reversed().stream().findFirst().map(BackupStore.Listed::backup);
    var previousNode = last.map(BackupManifest::node).orElse("");
    return status.nodes().stream()
        // Without a leader, a node with good data may report that it is lagging.
        .filter(node -> node.reachable() && (isRunning(node) || status.leader().isEmpty()))
        // Skip witnesses, because they store no keys or documents to back up.
        .filter(node -> node.role() != NodeStatus.Role.WITNESS)
        .min(
            Comparator.comparing((NodeStatus node) -> !isRunning(node))
                .thenComparing(node -> status.isLeader(node.name()))
                .thenComparing(node -> !node.progress().servesReads())
                .thenComparing(node -> !node.name().equals(previousNode))
                .thenComparingLong(node -> -node.raft().appliedIndex())
                .thenComparing(NodeStatus::name))
        .orElseThrow(() ->
            CommandFailure.of(
                ExitCode.UNHEALTHY, "UNAVAILABLE", "no running node is available to back up"));
  }

  private static boolean isRunning(NodeStatus node) {
    return node.state() == NodeStatus.State.RUNNING;
  }

  private void warnIfShared(List<BackupStore.Listed> earlier, CatalogEntry created) {
    var root = created.timeline().root();
    if (earlier.stream()
        .map(BackupStore.Listed::entry)
        .anyMatch(entry -> entry != null && !entry.timeline().root().equals(root))) {
      output()
          .note(
              "%s also has backups of an unrelated cluster. To restore this one, add --cluster-id %s."
                  .formatted(repository, BackupStore.shortId(created.groupId())));
    }
  }

  private void report(BackupJob.Result result, Duration elapsed) {
    var backup = result.backup();
    if (output().json()) {
      output()
          .document(
              BackupJson.of(backup)
                  .add("copied_bytes", result.copiedBytes())
                  .add("duration_ms", elapsed.toMillis()));
      return;
    }
    output()
        .line(
            "Backup %s of %s created and verified in %s: %s and %s at index %d, digest %s."
                .formatted(
                    backup.id(),
                    backup.node(),
                    DurationFormat.of(elapsed),
                    PluralFormatter.of(backup.keys(), "key"),
                    PluralFormatter.of(backup.documents(), "document"),
                    backup.index(),
                    backup.digest()));
    output()
        .line(
            "Total size %s, of which %s was newly copied."
                .formatted(
                    BackupProgressPrinter.formatSize(backup.sizeBytes()),
                    BackupProgressPrinter.formatSize(result.copiedBytes())));
  }
}
