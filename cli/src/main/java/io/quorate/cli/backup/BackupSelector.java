package io.quorate.cli.backup;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.output.Output;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.StringJoiner;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The command-line options that select the point to restore. The default is the latest one on the
 * current timeline. As in PostgreSQL, a restore or a forced promotion starts a new timeline, and
 * the discarded history is not selected by default. Without an archive, only backups can be
 * selected.
 */
public final class BackupSelector {
  @Mixin private ClusterOption cluster = new ClusterOption();

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "Selects the backup with this ID, even if it is abandoned. Archived entries are replayed"
              + " on it only with --latest, --at or --index.")
  private @Nullable String id;

  @Option(
      names = "--latest",
      description = "With --id, replays the archive on that backup up to its latest point.")
  private boolean latest;

  @Option(
      names = "--index",
      paramLabel = "N",
      description =
          "Selects the state after log entry N on the current timeline. Without an archive, N must"
              + " be the last entry of a backup.")
  private @Nullable Long index;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = Time.class,
      description =
          "Selects the state at TIME, such as 2026-12-31T18:00Z or 2026-12-31T19:00:00+01:00."
              + " Without a zone, TIME is local. Without an archive, selects the latest backup on"
              + " the current timeline that was created at or before TIME.")
  private @Nullable Instant at;

  static final class Time implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      try {
        // journalctl and date separate the date and the time with a space.
        var iso = text.replace(' ', 'T');
        var time =
            DateTimeFormatter.ISO_DATE_TIME.parseBest(iso, Instant::from, LocalDateTime::from);
        var instant =
            time instanceof LocalDateTime local
                ? local.atZone(ZoneId.systemDefault()).toInstant()
                : Instant.from(time);
        return Instant.ofEpochMilli(instant.toEpochMilli());
      } catch (DateTimeParseException | ArithmeticException e) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is not a valid time; use a format such as 2026-12-31T18:00Z or"
                + " 2026-12-31T19:00:00+01:00");
      }
    }
  }

  /** Returns whether the options select the latest point, rather than a particular one. */
  boolean isDefault() {
    return id == null && index == null && at == null;
  }

  /** Returns the view of a repository that {@link #select} and the restore must use. */
  public BackupStore scope(BackupStore backups) throws IOException {
    if (latest && (index != null || at != null)) {
      throw CommandFailure.usage("--latest cannot be combined with --at or --index");
    }
    return cluster.apply(backups);
  }

  /**
   * Plans the restore that the options select. The repository's own records determine which
   * timeline (branch of the cluster's history) is current.
   */
  public RestorePlan select(BackupStore backups, Output output) throws IOException {
    if (id != null) return selectFromBackup(backups, output);
    var planner = RestorePlanner.of(backups);
    if (planner.hasArchive()) return select(planner, backups, output);
    noteTime(output);
    if (!isDefault())
      return RestorePlan.of(new BackupFinder(backups).newestOnTimeline(arguments(), this::matches));
    var backup = new BackupFinder(backups).newest();
    noteSkippedBackups(backups, backup, output);
    return RestorePlan.of(backup);
  }

  /**
   * Plans a restore of a running cluster. Without an archive, {@code onTimeline} decides which
   * backups belong to its history, because the repository's record of that may be out of date.
   */
  RestorePlan select(
      BackupStore backups, Output output, String groupId, Predicate<CatalogEntry> onTimeline)
      throws IOException {
    if (!cluster.allows(groupId)) {
      throw CommandFailure.refused(
          "the running cluster has the ID %s; restore another cluster into new data directories"
              .formatted(BackupStore.shortId(groupId)));
    }
    if (id != null) return selectFromBackup(backups, output);
    var planner = RestorePlanner.ofCluster(backups, groupId);
    if (planner.hasArchive()) return select(planner, backups, output);
    noteTime(output);
    return RestorePlan.of(
        new BackupFinder(backups)
            .newest(
                (isDefault() ? "" : arguments() + " on ") + "the timeline of this cluster",
                backup ->
                    matches(backup)
                        && backup.groupId().equals(groupId)
                        && onTimeline.test(backup)));
  }

  /** Returns whether the options may select a point that is not on the current timeline. */
  boolean allowsAbandoned() {
    return id != null || at != null;
  }

  private RestorePlan selectFromBackup(BackupStore backups, Output output) throws IOException {
    var backup = new BackupFinder(backups).newest("--id " + id, entry -> entry.id().equals(id));
    if (!cluster.allows(backup.groupId())) {
      throw CommandFailure.refused(
          "backup %s belongs to cluster %s; omit --cluster-id"
              .formatted(id, BackupStore.shortId(backup.groupId())));
    }
    if (!latest && index == null && at == null) {
      if (backups.archive().groups().contains(backup.groupId())) {
        output.note(
            "--id alone omits the archived writes after the backup. To include them, add"
                + " --latest.");
      }
      return RestorePlan.of(backup);
    }
    var planner = RestorePlanner.from(backups, backup);
    return planner.hasArchive()
        ? select(planner, backups, output)
        : RestorePlan.of(new BackupFinder(backups).newest(arguments(), this::matches));
  }

  private RestorePlan select(RestorePlanner planner, BackupStore backups, Output output)
      throws IOException {
    if (index != null && at != null) {
      throw CommandFailure.usage("--at cannot be combined with --index");
    }
    if (index != null) return planner.atIndex(index);
    if (at != null) {
      output.note("Looking for the state at " + at + ".");
      var plan = planner.atTime(at);
      if (!planner.isOnCurrentTimeline(plan)) {
        output.note("That state is on a timeline that was abandoned later.");
      }
      var skipped = planner.lastSkippedBefore(plan, at);
      if (skipped.isPresent()) {
        output.note(
            "The leader's clock went back: entry %d is dated before that time, but follows a later entry, so the restore stops at index %d. To include it, use --index %1$d."
                .formatted(skipped.get().index(), plan.target().index()));
      }
      return plan;
    }
    var plan = planner.latest();
    noteSkippedBackups(backups, plan.backup(), output);
    if (planner.hasEntriesAfter(plan)) {
      output.note(
          "Skipping newer archived entries that are not on the current timeline; see quorate backup"
              + " list.");
    }
    return plan;
  }

  /** Prints a note if newer backups belong to a history that a restore or promotion discarded. */
  private static void noteSkippedBackups(BackupStore backups, BackupManifest backup, Output output)
      throws IOException {
    var skipped = new BackupFinder(backups).abandonedSince(backup);
    if (!skipped.isEmpty()) {
      output.note(
          "Skipping newer backups that are not on the current timeline: %s."
              .formatted(String.join(", ", skipped)));
    }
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

  /** Returns whether any of the options was specified. */
  public boolean isSpecified() {
    return !isDefault() || latest || cluster.argument().isPresent();
  }

  /** Returns the specified options, for messages. */
  public String arguments() {
    var text = new StringJoiner(" ");
    cluster.argument().ifPresent(text::add);
    if (id != null) text.add("--id " + id);
    if (latest) text.add("--latest");
    if (index != null) text.add("--index " + index);
    if (at != null) text.add("--at " + at);
    return text.toString();
  }
}
