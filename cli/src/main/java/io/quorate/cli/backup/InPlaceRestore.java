package io.quorate.cli.backup;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Admin;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnsafeOperationException;
import io.quorate.harness.text.DurationFormat;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.RestoreJob;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.stream.Collectors;

/** Rolls a running cluster back to one of its own backups. */
record InPlaceRestore(
    Admin admin,
    String repository,
    BackupProgressPrinter progress,
    Terminal terminal,
    Output output) {
  /**
   * Returns the backup selected by the command-line options. The default is the newest backup that
   * is part of the running cluster's current history.
   */
  BackupManifest select(BackupStore backups, BackupSelector selector) throws IOException {
    var groupId = admin.status().groupId();
    var backup =
        selector.select(
            backups, output, entry -> entry.groupId().equals(groupId) && isInHistory(entry));
    if (!backup.groupId().equals(groupId)) {
      throw CommandFailure.refused(
          "backup %s belongs to another cluster; restore it into new data directories"
              .formatted(backup.id()));
    }
    return backup;
  }

  private boolean isInHistory(CatalogEntry backup) {
    try {
      var point = new RestorePoint(repository, backup.id(), backup.term(), backup.index());
      return admin.planRestore(point) == backup.index();
    } catch (UnsafeOperationException e) {
      return false;
    }
  }

  private RestorePoint point(BackupManifest backup) {
    return new RestorePoint(repository, backup.id(), backup.term(), backup.index());
  }

  /** Verifies the backup and prints what a restore would do, without changing anything. */
  void plan(BackupStore backups, BackupManifest backup) throws IOException {
    var lost = describe(backup);
    var startedAt = System.nanoTime();
    backups.verify(backup);
    progress.clear();
    output.note(
        "Each node first copies the backup, which takes about %s, while the cluster stays online. Reads and writes are then unavailable while the nodes switch over: a few seconds, or longer if many writes are rolled back."
            .formatted(DurationFormat.of(Duration.ofNanos(System.nanoTime() - startedAt))));
    report(backup, lost, false);
  }

  /** Prints the effect of the restore and returns the number of log entries that would be lost. */
  private long describe(BackupManifest backup) {
    var status = admin.status();
    var retainedIndex = admin.planRestore(point(backup));
    var lost = Math.max(0, status.commitIndex() - retainedIndex);
    output.note(
        "%s will be rolled back to backup %s from %s, at index %d: %s and %s, %s. %,d later log entries will be lost; the nodes save the rolled-back writes (see quorate rollback list)."
            .formatted(
                status.cluster(),
                backup.id(),
                backup.time().truncatedTo(ChronoUnit.SECONDS),
                backup.index(),
                PluralFormatter.of(backup.keys(), "key"),
                PluralFormatter.of(backup.documents(), "document"),
                BackupProgressPrinter.formatSize(backup.sizeBytes()),
                lost));
    if (retainedIndex < backup.index()) {
      output.note(
          "The cluster's history already diverged from this backup at index %d."
              .formatted(retainedIndex));
    }
    return lost;
  }

  void run(BackupStore backups, BackupManifest backup, boolean acceptLoss) {
    var lost = describe(backup);
    if (!acceptLoss) {
      throw CommandFailure.refused(
          "nothing was changed; to restore and lose the later writes, add --accept-loss");
    }
    try {
      var restored = admin.restore(point(backup), this::showProgress);
      progress.clear();
      output.note(restored.message() + ".");
      try {
        new RestoreJob(backups, backup).recordInPlace(restored.epoch());
      } catch (IOException e) {
        BackupRestoreCommand.warnUnrecorded(terminal, repository, e);
      }
      report(backup, lost, true);
    } catch (QuorateException e) {
      progress.clear();
      var failure = CommandFailure.of(e);
      throw e.outcome() == Outcome.UNKNOWN
          ? failure.withContext(
              "",
              "If quorate rollback list shows the writes made after the backup, the restore"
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
    copies.forEach(
        (node, copy) -> {
          if (copy.state() != ResyncStatus.State.DONE) {
            output.note("%s has not copied the backup: %s".formatted(node, copy.message()));
          }
        });
  }

  /**
   * Prints the result of the restore as JSON. Prints nothing if the output format is {@code table},
   * because the restore has then already been described in text.
   */
  private void report(BackupManifest backup, long lost, boolean restored) {
    if (output.json()) {
      output.document(BackupJson.of(backup).add("lost_entries", lost).add("restored", restored));
    }
  }
}
