package io.quorate.cli.backup;

import io.quorate.cli.output.Output;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The command-line options that select a backup. The default is the latest backup on the current
 * timeline. As in PostgreSQL, a restore or a forced promotion starts a new timeline, and backups of
 * the discarded history are not selected by default.
 */
public final class BackupSelector {
  @Option(
      names = "--id",
      paramLabel = "ID",
      description = "Selects the backup with this ID, even if it is abandoned.")
  private @Nullable String id;

  @Option(
      names = "--index",
      paramLabel = "N",
      description = "Selects the backup on the current timeline whose last log entry is N.")
  private @Nullable Long index;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = Time.class,
      description =
          "Selects the latest backup on the current timeline that was created at or before TIME,"
              + " such as 2026-12-31T18:00Z or 2026-12-31T19:00:00+01:00. Without a zone, TIME is"
              + " local.")
  private @Nullable Instant at;

  static final class Time implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      try {
        var time =
            DateTimeFormatter.ISO_DATE_TIME.parseBest(text, Instant::from, LocalDateTime::from);
        return time instanceof LocalDateTime local
            ? local.atZone(ZoneId.systemDefault()).toInstant()
            : Instant.from(time);
      } catch (DateTimeParseException e) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is not a valid time; use a format such as 2026-12-31T18:00Z or"
                + " 2026-12-31T19:00:00+01:00");
      }
    }
  }

  /**
   * Selects a backup according to the options. The repository's own records determine which
   * timeline (branch of the cluster's history) is current.
   */
  BackupManifest select(BackupStore backups, Output output) throws IOException {
    noteTime(output);
    if (id != null) return backups.newest(toString(), this::matches);
    if (index != null || at != null) return backups.newestOnTimeline(toString(), this::matches);
    return latest(backups, output);
  }

  /**
   * Selects a backup that belongs to the history of a running cluster, as decided by {@code
   * onTimeline}. The repository also records which timeline (branch of history) is current, but
   * that record is ignored because it may be out of date.
   */
  BackupManifest select(BackupStore backups, Output output, Predicate<CatalogEntry> onTimeline)
      throws IOException {
    if (id != null) return select(backups, output);
    noteTime(output);
    return backups.newest(
        (index == null && at == null ? "" : this + " on ") + "the timeline of this cluster",
        backup -> matches(backup) && onTimeline.test(backup));
  }

  /**
   * Returns the latest backup that has not been superseded by a restore or a forced promotion.
   * Prints a note if newer backups were skipped because they belong to such a discarded history.
   */
  public static BackupManifest latest(BackupStore backups, Output output) throws IOException {
    var backup = backups.newest();
    var skipped = backups.abandonedSince(backup);
    if (!skipped.isEmpty()) {
      output.note(
          "Skipping newer backups that are not on the current timeline: %s."
              .formatted(String.join(", ", skipped)));
    }
    return backup;
  }

  private void noteTime(Output output) {
    if (at != null) output.note("Looking for the latest backup created at or before " + at + ".");
  }

  /**
   * Returns whether a backup matches the selection options. Creation times are compared in whole
   * seconds, because the CLI displays them with that precision.
   */
  private boolean matches(CatalogEntry backup) {
    return (id == null || backup.id().equals(id))
        && (index == null || backup.index() == index)
        && (at == null || backup.time().getEpochSecond() <= at.getEpochSecond());
  }

  @Override
  public String toString() {
    var text = new StringBuilder();
    if (id != null) text.append(" --id ").append(id);
    if (index != null) text.append(" --index ").append(index);
    if (at != null) text.append(" --at ").append(at);
    return text.toString().strip();
  }
}
