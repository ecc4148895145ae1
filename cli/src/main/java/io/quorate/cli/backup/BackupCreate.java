package io.quorate.cli.backup;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.Durations;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Plural;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.transport.peer.BackupSource;
import java.time.Duration;
import java.util.Comparator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate backup create}. */
@Command(
    name = "create",
    description = {
      "Copies the state of a node to a place, while the cluster goes on.",
      "Files that are there from earlier backups are not copied again. The backup counts only"
          + " after",
      "it was opened again and its records were found to add up to the digest that the nodes have."
    },
    footer = {"", "Example:", "  quorate backup create /mnt/backups"})
final class BackupCreate extends ClientCommand {
  private static final String REPLICA = "replica";

  @Mixin private RepositoryOptions place = new RepositoryOptions();

  @Option(
      names = "--from",
      paramLabel = "NODE",
      description =
          "The node to copy from. Default: replica, the one of the last backup if it is well, since"
              + " most of its files are there already.")
  private String from = REPLICA;

  @Option(
      names = "--change-key",
      description =
          "Makes the given --key-file, or no encryption, the repository's new setting. Without this"
              + " option a key mismatch is refused. Existing backups keep their keys.")
  private boolean changeKey;

  @Option(
      names = "--max-rate",
      paramLabel = "MIB",
      description =
          "Limits copying, storing and verifying to this many MiB per second in total; 0 means no"
              + " limit (default: ${DEFAULT-VALUE}).")
  private int maxRate = NodeConfig.Backup.DEFAULT_MIB_PER_SECOND;

  @Override
  protected int run(QuorateClient client) throws Exception {
    if (maxRate < 0) throw usage("--max-rate must not be negative; found " + maxRate);
    var startedAt = System.nanoTime();
    var status = client.admin().status();
    try (var progress = new BackupProgress(terminal());
        var source = new BackupSource()) {
      var backups = place.open(progress);
      var node = node(status, backups);
      var made =
          new BackupJob(
                  backups, source, new BackupJob.Options(false, changeKey, (long) maxRate << 20))
              .run(
                  new BackupJob.Source(
                      status.cluster(),
                      status.groupId(),
                      node.id(),
                      node.address(),
                      // With this it has all that was acknowledged until now.
                      node.servesReads() ? status.commitIndex() : node.appliedIndex()));
      progress.clear();
      report(made, Duration.ofNanos(System.nanoTime() - startedAt));
      return ExitCode.DONE;
    }
  }

  private NodeStatus node(ClusterStatus status, BackupStore backups) throws Exception {
    if (!from.equals(REPLICA)) {
      return status.nodes().stream()
          .filter(node -> node.id().equals(from))
          .findFirst()
          .orElseThrow(
              () ->
                  CommandFailure.failed(
                      "there is no node '%s'; there are %s"
                          .formatted(from, status.nodes().stream().map(NodeStatus::id).toList())));
    }
    var last = backups.list().reversed().stream().findFirst().map(BackupStore.Listed::backup);
    var before = last.map(BackupManifest::node).orElse("");
    return status.nodes().stream()
        .filter(node -> node.reachable() && node.state().equals("running"))
        .filter(node -> !node.role().equals("witness")) // which has no data
        .min(
            Comparator.comparing((NodeStatus node) -> node.id().equals(status.leader()))
                .thenComparing(node -> !node.servesReads())
                .thenComparing(node -> !node.id().equals(before))
                .thenComparingLong(NodeStatus::lagEntries)
                .thenComparing(NodeStatus::id))
        .orElseThrow(
            () ->
                CommandFailure.of(
                    ExitCode.UNHEALTHY, "UNAVAILABLE", "no running node can be backed up"));
  }

  private void report(BackupJob.Made made, Duration took) {
    var backup = made.backup();
    if (output().json()) {
      output()
          .document(
              BackupJson.of(backup)
                  .add("copied_bytes", made.copiedBytes())
                  .add("took_ms", took.toMillis()));
      return;
    }
    output()
        .line(
            "Backup %s of %s, proved in %s: %s and %s at index %d, digest %s."
                .formatted(
                    backup.id(),
                    backup.node(),
                    Durations.text(took),
                    Plural.of(backup.keys(), "key"),
                    Plural.of(backup.documents(), "document"),
                    backup.index(),
                    backup.digest()));
    output()
        .line(
            "%s, of which %s are new there."
                .formatted(
                    BackupProgress.size(backup.sizeBytes()),
                    BackupProgress.size(made.copiedBytes())));
  }
}
