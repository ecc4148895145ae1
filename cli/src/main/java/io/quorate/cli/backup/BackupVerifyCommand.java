package io.quorate.cli.backup;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.text.DurationFormat;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code quorate backup verify}. */
@Command(
    name = "verify",
    description = {
      "Verifies that a backup can be restored.",
      "Reads every file, opens the backup, and recomputes the digest of its records.",
      "Exits with 3 and names the file if one is corrupt or missing."
    },
    footer = {"", "Example:", "  quorate backup verify /mnt/backups"})
final class BackupVerifyCommand extends Subcommand {
  @Mixin private RepositoryOptions repository = new RepositoryOptions();

  @Mixin private BackupSelector selector = new BackupSelector();

  @Override
  public Integer call() throws IOException {
    var startedAt = System.nanoTime();
    try (var progress = new BackupProgressPrinter(terminal())) {
      var backups = repository.open(progress);
      var backup = selector.select(backups, output());
      backups.verify(backup);
      progress.clear();
      var elapsed = Duration.ofNanos(System.nanoTime() - startedAt);
      if (output().json()) {
        output().document(BackupJson.of(backup).add("took_ms", elapsed.toMillis()));
      } else {
        output()
            .line(
                "Backup %s is intact: %s read in %s, digest %s at index %d."
                    .formatted(
                        backup.id(),
                        BackupProgressPrinter.formatSize(backup.sizeBytes()),
                        DurationFormat.of(elapsed),
                        backup.digest(),
                        backup.index()));
      }
      return ExitCode.OK;
    }
  }
}
