package io.quorate.cli.backup;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.json.Json;
import io.quorate.server.api.InRange;
import io.quorate.server.backup.ProgressListener;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "prune",
    description = {
      "Deletes old backups, manual and scheduled, and all files and archived log segments that no"
          + " remaining backup needs.",
      "Abandoned backups and those that cannot be restored do not count toward --keep."
    },
    footer = {"", "Example:", "  quorate backup prune /mnt/backups --keep 7"})
final class BackupPruneCommand extends Subcommand {
  @Mixin private RepositoryOptions repository = new RepositoryOptions();

  @Option(
      names = "--keep",
      paramLabel = "N",
      required = true,
      description = "Number of backups to keep on the current timeline; at least 1.")
  @InRange
  private int keep;

  @Option(
      names = "--unreadable",
      description = {
        "Also deletes older backups that cannot be read, such as those encrypted with a previous"
            + " key.",
        "Such backups may belong to another cluster."
      })
  private boolean unreadable;

  @Override
  public Integer call() throws IOException {
    repository.checkOwner();
    var pruned = repository.open(ProgressListener.NONE).prune(keep, unreadable);
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("deleted", pruned.backups())
                  .add("files", pruned.files())
                  .add("segments", pruned.segments())
                  .add("bytes", pruned.bytes())
                  .add("unreadable", pruned.unreadable()));
    } else {
      output()
          .line(
              "Deleted %s%s and %s, %s."
                  .formatted(
                      PluralFormatter.of(pruned.backups().size(), "backup"),
                      pruned.segments() == 0
                          ? ""
                          : ", " + PluralFormatter.of(pruned.segments(), "archive segment"),
                      PluralFormatter.of(pruned.files(), "file"),
                      BackupProgressPrinter.formatSize(pruned.bytes())));
      if (!pruned.unreadable().isEmpty()) {
        output()
            .note(
                "Kept %s, which cannot be read with this key, and all files that they may need. --unreadable deletes them once they have expired."
                    .formatted(String.join(", ", pruned.unreadable())));
      }
    }
    return ExitCode.OK;
  }
}
