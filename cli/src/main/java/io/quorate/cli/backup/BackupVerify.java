package io.quorate.cli.backup;

import io.quorate.cli.Durations;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code quorate backup verify}. */
@Command(
    name = "verify",
    description = {
      "Proves again that a backup restores: reads every byte, opens it, adds its records up.",
      "Exit code 3 when something is damaged or missing; it says which file."
    },
    footer = {"", "Example:", "  quorate backup verify /mnt/backups"})
final class BackupVerify extends Subcommand {
  @Mixin private RepositoryOptions place = new RepositoryOptions();

  @Mixin private BackupSelector choice = new BackupSelector();

  @Override
  public Integer call() throws IOException {
    var startedAt = System.nanoTime();
    try (var progress = new BackupProgress(terminal())) {
      var backups = place.open(progress);
      var backup = choice.from(backups, output());
      backups.verify(backup);
      progress.clear();
      var took = Duration.ofNanos(System.nanoTime() - startedAt);
      if (output().json()) {
        output().document(BackupJson.of(backup).add("took_ms", took.toMillis()));
      } else {
        output()
            .line(
                "Backup %s is whole: %s read in %s, digest %s at index %d."
                    .formatted(
                        backup.id(),
                        BackupProgress.size(backup.sizeBytes()),
                        Durations.text(took),
                        backup.digest(),
                        backup.index()));
      }
      return ExitCode.DONE;
    }
  }
}
