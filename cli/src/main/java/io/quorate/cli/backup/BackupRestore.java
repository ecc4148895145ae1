package io.quorate.cli.backup;

import io.quorate.cli.Durations;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Plural;
import io.quorate.harness.text.ToolName;
import io.quorate.server.backup.RestoreJob;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate backup restore}. */
@Command(
    name = "restore",
    description = {
      "Begins a new cluster with the state of a backup, in the empty data folder of one node.",
      "Start that node, and the others with empty folders: they join it and copy the state.",
      "The cluster that the backup is of is not touched. For a cluster on this machine alone see"
          + " `quorate up --restore`.",
      "With --in-place the running cluster goes back to one of its own backups instead. Its nodes"
          + " must see PLACE under the same name."
    },
    footer = {
      "",
      "Examples:",
      "  quorate backup restore /mnt/backups --config /etc/quorate/node.yaml",
      "  quorate backup restore /mnt/backups --in-place --plan   says what would be lost"
    })
final class BackupRestore extends Subcommand {
  /** For the nodes to go over once they have copied the backup. */
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  @Mixin private RepositoryOptions place = new RepositoryOptions();

  @Mixin private BackupSelector choice = new BackupSelector();

  @Option(names = "--config", paramLabel = "FILE", description = "The node's configuration.")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Overrides a key of the file; may be repeated.")
  private Map<String, String> settings = new TreeMap<>();

  @Option(
      names = "--plan",
      description = "Proves the backup, says what would be restored, and changes nothing.")
  private boolean plan;

  @Option(
      names = "--in-place",
      description = "Take the running cluster back to the backup. What was written later is lost.")
  private boolean inPlace;

  @Option(
      names = "--accept-loss",
      description = "With --in-place: go on, though later writes are lost.")
  private boolean acceptLoss;

  @Option(
      names = "--detached",
      description =
          "For restore tests: does not make the new cluster's timeline the repository's current"
              + " one.")
  private boolean detached;

  @Override
  public Integer call() throws IOException {
    if (inPlace && detached) throw usage("--detached cannot be combined with --in-place");
    return inPlace ? goBack() : begin();
  }

  private int goBack() throws IOException {
    try (var client = connect();
        var progress = new BackupProgress(terminal())) {
      var admin = client.admin().withTimeout(root().timeoutOr(PATIENCE));
      var restore = new InPlaceRestore(admin, place.absolute(), progress, terminal(), output());
      var backups = place.open(progress);
      var backup = restore.choose(backups, choice);
      if (plan) restore.plan(backups, backup);
      else restore.run(backups, backup, acceptLoss);
      return ExitCode.DONE;
    }
  }

  private void record(RestoreJob restore, String groupId) {
    try {
      if (restore.recordNewCluster(groupId)) {
        output()
            .note(
                "This backup is now the latest in %s, and later ones are marked abandoned. If this was only a test, create a backup of the original cluster to undo that, and use --detached next time."
                    .formatted(place));
      }
    } catch (IOException e) {
      warnUnrecorded(terminal(), place.toString(), e);
    }
  }

  /** Warns in JSON mode too, because the repository's default choice is now wrong. */
  static void warnUnrecorded(Terminal terminal, String repository, IOException cause) {
    terminal
        .err()
        .println(
            "warning: the restore succeeded, but could not be recorded in %s (%s). Until the restored cluster is backed up there, the repository may treat an abandoned backup as the latest."
                .formatted(repository, cause));
  }

  private int begin() throws IOException {
    var node = NodeConfig.load(config, terminal().environment(), settings);
    var startedAt = System.nanoTime();
    try (var progress = new BackupProgress(terminal())) {
      var backups = place.open(progress);
      var backup = choice.from(backups, output());
      var restore = new RestoreJob(backups, backup);
      if (plan) restore.plan(node);
      else {
        var groupId = restore.into(List.of(node));
        progress.clear();
        if (!detached) record(restore, groupId);
      }
      progress.clear();
      var took = Duration.ofNanos(System.nanoTime() - startedAt);
      var folder = node.node().dataDir();
      if (output().json()) {
        output()
            .document(
                BackupJson.of(backup)
                    .add("data_dir", folder.toString())
                    .add("restored", !plan)
                    .add("took_ms", took.toMillis()));
        return ExitCode.DONE;
      }
      output()
          .line(
              "%s %s of %s at index %d: %s and %s, %s, digest %s."
                  .formatted(
                      plan ? "Would restore" : "Restored",
                      backup.id(),
                      backup.cluster(),
                      backup.index(),
                      Plural.of(backup.keys(), "key"),
                      Plural.of(backup.documents(), "document"),
                      BackupProgress.size(backup.sizeBytes()),
                      backup.digest()));
      output()
          .line(
              plan
                  ? "It would go to %s. It is whole; to read and prove it took %s, and a restore takes about as long."
                      .formatted(folder, Durations.text(took))
                  : "It is in %s, after %s. Start this node with `%s`, then the others with empty data directories."
                      .formatted(folder, Durations.text(took), serverCommand()));
      return ExitCode.DONE;
    }
  }

  /** Returns the command that starts a node with the configuration that this restore used. */
  private String serverCommand() {
    var command = new StringBuilder(ToolName.NAME + " server");
    if (config != null) command.append(" --config ").append(config);
    settings.forEach((key, value) -> command.append(" --set ").append(key + "=" + value));
    return command.toString();
  }
}
