package io.quorate.cli.backup;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.command.Bytes;
import io.quorate.server.backup.restore.ArchiveLog;
import io.quorate.server.backup.restore.ChangeFilter;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "log",
    description = {
      "Lists archived log entries, and finds those that changed or deleted a key or document.",
      "Shows the time, user and operations of each entry on the current timeline, oldest first."
          + " Changes made by range deletes, transactions and lease expiry are included. Values are"
          + " never shown.",
      "Replays the archive on a backup in a temporary directory; --from makes that faster."
    },
    footer = {
      "",
      "Examples:",
      "  quorate backup log /mnt/backups --key user:42",
      "  quorate backup log /mnt/backups --index 1207   # all operations of one entry"
    })
final class BackupLogCommand extends Subcommand {
  @Mixin private RepositoryOptions repository = new RepositoryOptions();
  @Mixin private ClusterOption cluster = new ClusterOption();

  @Option(names = "--key", paramLabel = "KEY", description = "Lists the changes to this key.")
  private @Nullable String key;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Lists the changes to keys with this prefix.")
  private @Nullable String prefix;

  @Option(
      names = "--collection",
      paramLabel = "NAME",
      description = "Lists the changes to this collection and its documents.")
  private @Nullable String collection;

  @Option(
      names = "--doc",
      paramLabel = "ID",
      description = "With --collection, lists only the changes to this document.")
  private @Nullable String document;

  @Option(names = "--index", paramLabel = "N", description = "Lists all operations of entry N.")
  private @Nullable Long index;

  @Option(
      names = "--from",
      paramLabel = "TIME",
      converter = BackupSelector.Time.class,
      description = "Skips entries before TIME, such as 2026-12-31T18:00Z.")
  private @Nullable Instant from;

  @Option(
      names = "--to",
      paramLabel = "TIME",
      converter = BackupSelector.Time.class,
      description = "Skips entries after TIME.")
  private @Nullable Instant to;

  @Override
  public Integer call() throws IOException {
    var query = query();
    try (var progress = new BackupProgressPrinter(terminal())) {
      var restore = repository.restoreCommand() + cluster.argument().map(it -> " " + it).orElse("");
      var printer = new LogEntryPrinter(output(), query, restore);
      var gaps =
          ArchiveLog.read(
              cluster.apply(repository.open(progress)),
              query,
              entry -> {
                progress.clear();
                printer.print(entry);
              });
      progress.clear();
      printer.finish(gaps);
      return ExitCode.OK;
    }
  }

  private ArchiveLog.Query query() {
    if (Stream.of(key, prefix, collection, index).filter(Objects::nonNull).count() > 1)
      throw usage("use only one of --key, --prefix, --collection and --index");
    if (document != null && collection == null) throw usage("--doc requires --collection");
    if (index != null && (from != null || to != null))
      throw usage("--index cannot be combined with --from or --to");
    if (from != null && to != null && from.isAfter(to))
      throw usage("--from %s is after --to %s".formatted(from, to));
    return new ArchiveLog.Query(
        filter(),
        index,
        from == null ? 0 : from.toEpochMilli(),
        to == null ? Long.MAX_VALUE : to.toEpochMilli());
  }

  private @Nullable ChangeFilter filter() {
    if (key != null) return new ChangeFilter("", Bytes.utf8(key), false);
    if (prefix != null) return new ChangeFilter("", Bytes.utf8(prefix), true);
    if (collection == null) return null;
    return new ChangeFilter(
        collection, document == null ? Bytes.EMPTY : Bytes.utf8(document), document == null);
  }
}
