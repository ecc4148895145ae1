package io.quorate.cli.backup;

import io.quorate.cli.DirectoryOwner;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.Terminal;
import io.quorate.harness.text.CliCommandName;
import io.quorate.harness.text.DurationFormat;
import io.quorate.json.Json;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "restore",
    description = {
      "Restores a backup into a new cluster, or into the running cluster with --in-place.",
      "If the repository has a continuous archive, also replays it: to its end, or to the point"
          + " that --at or --index selects.",
      "By default, restores into the empty data directory of one node. Start that node, then start"
          + " the other nodes with empty data directories; they join the new cluster and copy its"
          + " data.",
      "The original cluster is not affected. To restore into a local cluster, use `quorate up"
          + " --restore`.",
      "With --in-place, rolls the running cluster back to an earlier point of its own history."
          + " Every node must be able to access REPOSITORY at the same path or URL, and --timeout"
          + " defaults to 10m."
    },
    footer = {
      "",
      "Examples:",
      "  quorate backup restore /mnt/backups --config /etc/quorate/node.yaml",
      "  quorate backup restore /mnt/backups --config /etc/quorate/node.yaml --at"
          + " 2026-12-31T18:00Z",
      "  quorate backup restore /mnt/backups --in-place --dry-run   # show what would be lost"
    })
final class BackupRestoreCommand extends Subcommand {
  /**
   * How long an in-place restore waits for the nodes to replace their data with the backup, after
   * they have copied the backup from the repository.
   */
  private static final Duration IN_PLACE_TIMEOUT = Duration.ofMinutes(10);

  @Mixin private RepositoryOptions repository = new RepositoryOptions();

  @Mixin private BackupSelector selector = new BackupSelector();

  @Option(names = "--config", paramLabel = "FILE", description = "Configuration file of the node.")
  private @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Overrides a setting in the configuration file. May be repeated.")
  private Map<String, String> settings = new TreeMap<>();

  @Option(
      names = "--dry-run",
      description =
          "Verifies the backup and shows what would be restored, without changing anything.")
  private boolean plan;

  @Option(
      names = "--in-place",
      description = "Rolls the running cluster back to the selected point. Later writes are lost.")
  private boolean inPlace;

  @Option(
      names = "--accept-loss",
      description =
          "With --in-place, confirms that writes made after the selected point will be lost.")
  private boolean acceptLoss;

  @Option(
      names = "--detached",
      description =
          "Creates a copy that neither changes the repository's current timeline nor archives to"
              + " it. Use this option for restore tests.")
  private boolean detached;

  @Option(
      names = "--once",
      paramLabel = "NAME",
      description =
          "Records NAME in the repository. Succeeds without restoring if NAME is already recorded"
              + " or the data directory belongs to a node, so it can run before every start.")
  private @Nullable String once;

  @Override
  public Integer call() throws IOException {
    if (inPlace && detached) throw usage("--detached cannot be combined with --in-place");
    if (inPlace && once != null) throw usage("--once cannot be combined with --in-place");
    if (once != null && !once.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,199}"))
      throw usage(
          "--once needs a name of up to 200 letters, digits, '.', '_' or '-'; found " + once);
    return inPlace ? restoreInPlace() : restoreNewCluster();
  }

  private int restoreInPlace() throws IOException {
    repository.checkOwner();
    try (var client = connect();
        var progress = new BackupProgressPrinter(terminal())) {
      var admin = client.admin().withTimeout(root().timeoutOr(IN_PLACE_TIMEOUT));
      var restore = new InPlaceRestore(admin, repository, progress, terminal(), output());
      var backups = selector.scope(repository.open(progress));
      // An unreachable cluster must fail within the ordinary timeout, not that of a restore.
      var _ = client.admin().status();
      var target = restore.select(backups, selector);
      if (plan) restore.dryRun(backups, target);
      else restore.run(backups, target, acceptLoss);
      return ExitCode.OK;
    }
  }

  private void recordRestore(RestoreJob restore, String groupId) {
    try {
      if (restore.recordNewCluster(groupId)) {
        output()
            .note(
                "The restored point is now the latest in %s, and later backups and archived entries are marked abandoned. If this was only a test, create a backup of the original cluster to undo that, and use --detached next time."
                    .formatted(repository));
      }
    } catch (IOException e) {
      warnUnrecorded(terminal(), repository.toString(), e);
    }
  }

  /**
   * Warns that a restore could not be recorded in the backup repository. The warning is printed
   * even in JSON mode, because a later restore may now select the wrong backup by default.
   */
  static void warnUnrecorded(Terminal terminal, String repository, IOException cause) {
    terminal
        .err()
        .println(
            "warning: the restore succeeded, but could not be recorded in %s (%s). Until the restored cluster is backed up there, the repository may treat an abandoned backup as the latest."
                .formatted(repository, ExceptionMessages.of(cause)));
  }

  private int restoreNewCluster() throws IOException {
    var node = NodeConfig.load(config, terminal().environment(), settings);
    var directory = node.dataDir();
    // A node that has its data must be able to start while the repository is unreachable.
    if (once != null && Files.exists(directory.resolve("node.json")))
      return skip(directory + " already belongs to a node");
    if (once != null && RestoreJob.hasRun(repository.open(ProgressListener.NONE), once))
      return skip(
          "restore %s has already run. The node will join that cluster; if all its nodes are lost, restore with another name"
              .formatted(once));
    DirectoryOwner.check(directory);
    if (!detached || once != null) repository.checkOwner();
    var startedAt = System.nanoTime();
    try (var progress = new BackupProgressPrinter(terminal())) {
      var backups = selector.scope(repository.open(progress));
      var target = selector.select(backups, output());
      var restore = new RestoreJob(backups, target);
      if (detached) restore.detach();
      if (once != null) restore.once(once);
      if (plan) restore.dryRun(node);
      else {
        var groupId = restore.into(List.of(node));
        progress.clear();
        recordRestore(restore, groupId);
      }
      progress.clear();
      var elapsed = Duration.ofNanos(System.nanoTime() - startedAt);
      if (output().json()) {
        output()
            .document(
                BackupJson.of(target, restore)
                    .add("data_dir", directory.toString())
                    .add("restored", !plan)
                    .add("duration_ms", elapsed.toMillis()));
        return ExitCode.OK;
      }
      output().line((plan ? "Would restore " : "Restored ") + describe(target, restore) + ".");
      if (target.latest() && target.chain().completeUntilMs() > 0) {
        output()
            .line(
                "This includes every write that was acknowledged before %s."
                    .formatted(RestorableRange.formatTime(target.chain().completeUntilMs())));
      }
      output()
          .line(
              plan
                  ? "The target directory is %s. The backup is intact; reading and verifying it took %s, and a restore takes about as long."
                      .formatted(directory, DurationFormat.of(elapsed))
                  : "The data was written to %s in %s. Start this node's service or run `%s`, then start the other nodes with empty data directories."
                      .formatted(directory, DurationFormat.of(elapsed), serverCommand()));
      return ExitCode.OK;
    }
  }

  private int skip(String reason) {
    if (output().json())
      output().document(Json.fields().add("restored", false).add("reason", reason));
    else output().line("Nothing was restored, because " + reason + ".");
    return ExitCode.OK;
  }

  private static String describe(RestorePlan target, RestoreJob restore) {
    var backup = target.backup();
    var digest = restore.contents().orElseThrow().digest();
    return target.entries() == 0
        ? "%s of %s at index %d: %s, %s, digest %s"
            .formatted(
                backup.id(),
                backup.cluster(),
                backup.index(),
                RestoreText.contents(restore),
                BackupProgressPrinter.formatSize(backup.sizeBytes()),
                digest)
        : "%s at %s: %s, digest %s"
            .formatted(
                backup.cluster(),
                RestoreText.target(target),
                RestoreText.contents(restore),
                digest);
  }

  /** Returns the command that starts a node with the configuration that this restore used. */
  private String serverCommand() {
    var command = new StringBuilder(CliCommandName.NAME + " server");
    if (config != null) command.append(" --config ").append(config);
    settings.forEach((key, value) -> command.append(" --set ").append(key + "=" + value));
    return command.toString();
  }
}
