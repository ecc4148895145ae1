package io.quorate.cli.backup;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestorableRange.Kind;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "list",
    description = {
      "Lists the backups in a repository, newest first, and checks that their files exist.",
      "If there is a continuous archive, also lists its restorable ranges and gaps.",
      "A backup is abandoned if a restore or a forced promotion left it off the current timeline.",
      "Backups from before a key change have the state 'other key' and are not checked.",
      "Exits with 3 if any other backup cannot be restored."
    },
    footer = {"", "Example:", "  quorate backup list /mnt/backups"})
final class BackupListCommand extends Subcommand {
  @Mixin private RepositoryOptions repository = new RepositoryOptions();

  @Override
  public Integer call() throws IOException {
    var backups = repository.open(ProgressListener.NONE);
    var all = backups.list().reversed();
    var ranges = RestorePlanner.of(backups).ranges();
    if (output().json()) {
      output().document(all.stream().map(each -> json(each, ranges)).toList());
    } else if (all.isEmpty()) {
      output().note("No backups found in " + repository + ".");
    } else {
      var table =
          new Table(
              "ID",
              "CLUSTER",
              "CREATED",
              "BY",
              "INDEX",
              "KEYS",
              "DOCUMENTS",
              "SIZE",
              "FROM",
              "STATE");
      all.forEach(each -> addRow(table, each));
      output().text(table.toString());
      if (!ranges.isEmpty()) output().text("\n" + rangeTable(ranges, all));
    }
    var healthy = all.stream().allMatch(each -> each.isRestorable() || each.formerKey());
    return healthy ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  private static void addRow(Table table, BackupStore.Listed listed) {
    var backup = listed.backup();
    var entry = listed.entry();
    var created = entry == null ? "" : entry.time().truncatedTo(ChronoUnit.SECONDS).toString();
    var state = listed.abandoned() ? "abandoned" : "complete";
    var problem = listed.formerKey() ? "other key" : listed.problem();
    if (!listed.isRestorable()) state = (listed.abandoned() ? "abandoned; " : "") + problem;
    if (backup == null) {
      table.row(listed.id(), cluster(listed), created, kind(listed), "", "", "", "", "", state);
      return;
    }
    table.row(
        listed.id(),
        cluster(listed),
        created,
        kind(listed) + (backup.user() == null ? "" : " (" + backup.user() + ")"),
        backup.index(),
        backup.keys(),
        backup.documents(),
        BackupProgressPrinter.formatSize(backup.sizeBytes()),
        backup.node(),
        state);
  }

  private static Table rangeTable(List<RestorableRange> ranges, List<BackupStore.Listed> all) {
    var table =
        new Table("ARCHIVE", "CLUSTER", "FROM", "TO", "FROM INDEX", "TO INDEX", "BASE BACKUP");
    for (var range : ranges) {
      var base = all.stream().filter(listed -> listed.id().equals(range.backupId())).findAny();
      table.row(
          range.kind() == Kind.CURRENT
              ? "restorable"
              : range.kind().name().toLowerCase(Locale.ROOT),
          base.map(BackupListCommand::cluster).orElse(""),
          range.fromMs() == 0 ? "-" : RestorableRange.formatTime(range.fromMs()),
          range.toMs() == 0 ? "-" : RestorableRange.formatTime(range.toMs()),
          range.fromIndex(),
          range.toIndex(),
          range.kind() == Kind.GAP ? "-" : range.backupId());
    }
    return table;
  }

  private static String cluster(BackupStore.Listed listed) {
    var entry = listed.entry();
    return entry == null ? "" : BackupStore.shortId(entry.groupId());
  }

  private static String kind(BackupStore.Listed listed) {
    var entry = listed.entry();
    return (entry == null ? CatalogEntry.Kind.UNKNOWN : entry.kind())
        .name()
        .toLowerCase(Locale.ROOT);
  }

  private static Json.Fields json(BackupStore.Listed listed, List<RestorableRange> ranges) {
    var own = ranges.stream().filter(range -> range.backupId().equals(listed.id())).toList();
    var backup = listed.backup();
    var entry = listed.entry();
    return (backup == null ? Json.fields().add("id", listed.id()) : BackupJson.of(backup))
        .add("group_id", entry == null ? null : entry.groupId())
        .add("kind", kind(listed))
        .add("user", backup == null ? null : backup.user())
        .add("abandoned", listed.abandoned())
        .add("complete", listed.isRestorable())
        .add("key_mismatch", listed.formerKey())
        .add("problem", listed.isRestorable() ? null : listed.problem())
        .add(
            "ranges", own.stream().filter(it -> it.kind() != Kind.GAP).map(BackupJson::of).toList())
        .add("gaps", own.stream().filter(it -> it.kind() == Kind.GAP).map(BackupJson::of).toList());
  }
}
