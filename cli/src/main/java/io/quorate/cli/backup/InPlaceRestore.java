package io.quorate.cli.backup;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Durations;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.Plural;
import io.quorate.client.Admin;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnsafeOperationException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.RestoreJob;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.stream.Collectors;

/** Takes a running cluster back to one of its backups. */
record InPlaceRestore(
    Admin admin, String place, BackupProgress progress, Terminal terminal, Output output) {
  /** The newest that the cluster's present history has, unless another one is chosen. */
  BackupManifest choose(BackupStore backups, BackupSelector choice) throws IOException {
    var groupId = admin.status().groupId();
    var backup =
        choice.from(backups, output, each -> each.groupId().equals(groupId) && isInHistory(each));
    if (!backup.groupId().equals(groupId)) {
      throw CommandFailure.refused(
          "backup %s is of another cluster: restore it into new folders".formatted(backup.id()));
    }
    return backup;
  }

  private boolean isInHistory(CatalogEntry backup) {
    try {
      var point = new RestorePoint(place, backup.id(), backup.term(), backup.index());
      return admin.planRestore(point) == backup.index();
    } catch (UnsafeOperationException unknown) {
      return false;
    }
  }

  private RestorePoint point(BackupManifest backup) {
    return new RestorePoint(place, backup.id(), backup.term(), backup.index());
  }

  /** Reads all of the backup, and says what would happen. */
  void plan(BackupStore backups, BackupManifest backup) throws IOException {
    var lost = describe(backup);
    var startedAt = System.nanoTime();
    backups.verify(backup);
    progress.clear();
    output.note(
        "Each node copies it first, in about %s, while the cluster goes on. Then nobody reads or writes while they go over: some seconds, or longer if much is lost."
            .formatted(Durations.text(Duration.ofNanos(System.nanoTime() - startedAt))));
    report(backup, lost, false);
  }

  /** Returns how many entries of the log would be lost. */
  private long describe(BackupManifest backup) {
    var status = admin.status();
    var kept = admin.planRestore(point(backup));
    var lost = Math.max(0, status.commitIndex() - kept);
    output.note(
        "%s goes back to backup %s of %s, at index %d: %s and %s, %s. %,d later entries of the log are lost; the nodes write down what they changed (quorate rollback list)."
            .formatted(
                status.cluster(),
                backup.id(),
                backup.time().truncatedTo(ChronoUnit.SECONDS),
                backup.index(),
                Plural.of(backup.keys(), "key"),
                Plural.of(backup.documents(), "document"),
                BackupProgress.size(backup.sizeBytes()),
                lost));
    if (kept < backup.index()) {
      output.note(
          "The cluster has left the history of this backup before, at index %d.".formatted(kept));
    }
    return lost;
  }

  void run(BackupStore backups, BackupManifest backup, boolean acceptLoss) {
    var lost = describe(backup);
    if (!acceptLoss) {
      throw CommandFailure.refused("Nothing has changed. Accept the loss with --accept-loss.");
    }
    try {
      var restored = admin.restore(point(backup), this::show);
      progress.clear();
      output.note(restored.message() + ".");
      try {
        new RestoreJob(backups, backup).recordInPlace(restored.epoch());
      } catch (IOException e) {
        BackupRestore.warnUnrecorded(terminal, place, e);
      }
      report(backup, lost, true);
    } catch (QuorateException e) {
      progress.clear();
      var failure = CommandFailure.of(e);
      throw e.outcome() == Outcome.UNKNOWN
          ? failure.within(
              "",
              "If quorate rollback list names what was written after the backup, the cluster has"
                  + " gone back. In that case create a backup now, so that the repository follows"
                  + " the new timeline.")
          : failure;
    }
  }

  private void show(Map<String, ResyncStatus> copies) {
    var running =
        copies.values().stream()
            .filter(copy -> copy.state() == ResyncStatus.State.RUNNING)
            .toList();
    if (!running.isEmpty()) {
      progress.at(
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

  /** For scripts; people have been told. */
  private void report(BackupManifest backup, long lost, boolean restored) {
    if (output.json()) {
      output.document(BackupJson.of(backup).add("lost_entries", lost).add("restored", restored));
    }
  }
}
