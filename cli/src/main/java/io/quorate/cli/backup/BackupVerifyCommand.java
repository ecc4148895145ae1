package io.quorate.cli.backup;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.harness.text.DurationFormat;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestorableRange.Kind;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "verify",
    description = {
      "Verifies that a backup and the continuous archive can be restored.",
      "Reads every file, opens the backup, and recomputes the digest of its records.",
      "Replays the archive up to the selected point and compares the digests. Without options,"
          + " also checks the checksums of all other segments and reports gaps.",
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
      var backups = selector.scope(repository.open(progress));
      var plan = selector.select(backups, output());
      var job = new RestoreJob(backups, plan);
      job.verify();
      var segments = plan.segments().size();
      List<RestorableRange> gaps = List.of();
      if (selector.isDefault()) {
        var planner = RestorePlanner.of(backups);
        segments += planner.verifySegmentsOutside(plan);
        gaps = planner.ranges().stream().filter(it -> it.kind() == Kind.GAP).toList();
      }
      progress.clear();
      var elapsed = Duration.ofNanos(System.nanoTime() - startedAt);
      if (output().json()) {
        output()
            .document(
                BackupJson.of(plan, job)
                    .add("duration_ms", elapsed.toMillis())
                    .add("segments", segments)
                    .add("gaps", gaps.stream().map(BackupJson::of).toList()));
        return ExitCode.OK;
      }
      var backup = plan.backup();
      output()
          .line(
              "Backup %s is intact: %s read in %s, digest %s at index %d."
                  .formatted(
                      backup.id(),
                      BackupProgressPrinter.formatSize(backup.sizeBytes()),
                      DurationFormat.of(elapsed),
                      backup.digest(),
                      backup.index()));
      if (segments > 0) {
        output()
            .line(
                "%s intact, and the replay reached index %d (%s) with digest %s."
                    .formatted(
                        PluralFormatter.of(segments, "archive segment", "is", "are"),
                        plan.target().index(),
                        RestorableRange.formatTime(plan.time().toEpochMilli()),
                        job.contents().orElseThrow().digest()));
      }
      gaps.forEach(gap -> output().line("The archive has a gap: " + gap + "."));
      return ExitCode.OK;
    }
  }
}
