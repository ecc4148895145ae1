package io.quorate.cli.backup;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Output;
import io.quorate.client.Admin;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnsafeOperationException;
import io.quorate.harness.text.DurationFormat;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Rolls a running cluster back to one of its own backups, or to a point in its archive. */
record InPlaceRestore(
    Admin admin,
    RepositoryOptions repository,
    BackupProgressPrinter progress,
    Terminal terminal,
    Output output) {
  /**
   * Returns the restore selected by the command-line options. The default is the latest point that
   * is part of the running cluster's current history.
   */
  RestorePlan select(BackupStore backups, BackupSelector selector) throws IOException {
    var groupId = admin.status().groupId();
    var plan =
        selector.select(
            backups,
            output,
            groupId,
            entry -> isInHistory(point(entry.id(), entry.term(), entry.index())));
    if (!plan.backup().groupId().equals(groupId)) {
      throw CommandFailure.refused(
          "backup %s belongs to another cluster; restore it into new data directories"
              .formatted(plan.backup().id()));
    }
    if (!selector.allowsAbandoned() && !isInHistory(point(plan))) {
      throw CommandFailure.refused(
          "the cluster has discarded index %d as %s has it, and has not archived its new timeline yet; retry later, or select the point with --at"
              .formatted(plan.target().index(), repository));
    }
    return plan;
  }

  private boolean isInHistory(RestorePoint point) {
    try {
      return admin.planRestore(point) == point.index();
    } catch (UnsafeOperationException e) {
      return false;
    }
  }

  private RestorePoint point(RestorePlan plan) {
    return point(plan.backup().id(), plan.target().term(), plan.target().index());
  }

  private RestorePoint point(String backupId, long term, long index) {
    return new RestorePoint(repository.absoluteLocation(), backupId, term, index);
  }

  /** Verifies the restore and prints what it would do, without changing anything. */
  void dryRun(BackupStore backups, RestorePlan plan) throws IOException {
    var job = new RestoreJob(backups, plan);
    var startedAt = System.nanoTime();
    job.verify();
    var elapsed = Duration.ofNanos(System.nanoTime() - startedAt);
    progress.clear();
    var lost = describe(plan, job);
    output.note(
        "Each node first copies the backup%s, which takes about %s, while the cluster stays online. Reads and writes are then unavailable while the nodes switch over: a few seconds, or longer if many writes are rolled back."
            .formatted(
                plan.entries() == 0 ? "" : " and replays the archive", DurationFormat.of(elapsed)));
    report(plan, job, lost, false, Optional.empty());
  }

  /**
   * Prints the effect of the restore and returns the number of log entries that it would lose now.
   */
  private long describe(RestorePlan plan, RestoreJob job) {
    var status = admin.status();
    var retainedIndex = admin.planRestore(point(plan));
    var lost = Math.max(0, status.commitIndex() - retainedIndex);
    var backup = plan.backup();
    var target =
        plan.entries() == 0
            ? "backup %s from %s, at index %d: %s, %s"
                .formatted(
                    backup.id(),
                    backup.time().truncatedTo(ChronoUnit.SECONDS),
                    backup.index(),
                    RestoreText.contents(job),
                    BackupProgressPrinter.formatSize(backup.sizeBytes()))
            : RestoreText.target(plan)
                + (job.contents().isPresent() ? ": " + RestoreText.contents(job) : "");
    output.note(
        "%s will be rolled back to %s. Every write from that point until the nodes switch over will be lost: %,d log entries so far."
            .formatted(status.cluster(), target, lost));
    if (retainedIndex < plan.target().index()) {
      output.note(
          "The cluster's history already diverged from this %s at index %d."
              .formatted(plan.entries() == 0 ? "backup" : "timeline", retainedIndex));
    }
    return lost;
  }

  void run(BackupStore backups, RestorePlan plan, boolean acceptLoss) {
    var job = new RestoreJob(backups, plan);
    var _ = describe(plan, job);
    if (!acceptLoss) {
      throw CommandFailure.refused(
          "nothing was changed; to restore and lose the later writes, add --accept-loss");
    }
    try {
      var restored = admin.restore(point(plan), this::showProgress);
      progress.clear();
      var lost = restored.lostEntries();
      output.note(restored.message() + ".");
      output.note(
          "%,d log entries were discarded; the nodes have saved their writes (see quorate rollback list)."
              .formatted(lost));
      try {
        job.recordInPlace(restored.epoch());
      } catch (IOException e) {
        BackupRestoreCommand.warnUnrecorded(terminal, repository.toString(), e);
      }
      report(plan, job, lost, true, lost > 0 ? lastAbandoned(backups, plan) : Optional.empty());
    } catch (QuorateException e) {
      progress.clear();
      var failure = CommandFailure.of(e);
      throw e.outcome() == Outcome.UNKNOWN
          ? failure.withContext(
              "",
              "If quorate rollback list shows the writes made after the restore point, the restore"
                  + " succeeded. In that case, create a backup now so that the repository follows"
                  + " the new timeline.")
          : failure;
    }
  }

  private void showProgress(Map<String, ResyncStatus> copies) {
    var running =
        copies.values().stream()
            .filter(copy -> copy.state() == ResyncStatus.State.RUNNING)
            .toList();
    if (!running.isEmpty()) {
      progress.onProgress(
          "copying to " + copies.keySet().stream().sorted().collect(Collectors.joining(", ")),
          running.stream().mapToLong(ResyncStatus::bytesReceived).min().orElse(0),
          running.stream().mapToLong(ResyncStatus::bytesTotal).max().orElse(0));
      return;
    }
    progress.clear();
    copies.forEach((node, copy) -> {
      if (copy.state() != ResyncStatus.State.DONE) {
        output.note("%s has not copied the backup: %s".formatted(node, copy.message()));
      }
    });
  }

  /** Returns the archived range that a restore has just abandoned, which can undo it. */
  private Optional<RestorableRange> lastAbandoned(BackupStore backups, RestorePlan plan) {
    try {
      return RestorePlanner.ofCluster(backups, plan.backup().groupId()).ranges().stream()
          .filter(range -> range.kind() == RestorableRange.Kind.ABANDONED)
          .filter(range -> range.toMs() > plan.time().toEpochMilli())
          .max(Comparator.comparingLong(RestorableRange::toMs));
    } catch (IOException | RequestException e) {
      // The restore has succeeded, so this must not fail the command.
      output.note(
          "The archive could not be listed; to undo this restore, see quorate backup list.");
      return Optional.empty();
    }
  }

  /** Prints the result as JSON, or in text how to undo the restore that was already described. */
  private void report(
      RestorePlan plan,
      RestoreJob job,
      long lost,
      boolean restored,
      Optional<RestorableRange> discarded) {
    var undoAt = discarded.map(range -> RestorableRange.formatTime(range.toMs()));
    undoAt.ifPresent(time ->
        output.note(
            "To undo this restore, run:%n  %s --in-place --at %s"
                .formatted(repository.restoreCommand(), time)));
    if (output.json()) {
      output.document(
          BackupJson.of(plan, job)
              .add("lost_entries", lost)
              .add("restored", restored)
              .add("undo_at", undoAt));
    }
  }
}
