package io.quorate.server.metrics;

import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.BackupStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Registers the meters for scheduled backups and the continuous archive. */
public final class BackupMetrics {
  private final Meters meters;

  BackupMetrics(Meters meters) {
    this.meters = meters;
  }

  /** Registers the meters for scheduled backups, or only their absence if there is no schedule. */
  public void schedule(Supplier<Optional<BackupStatus>> schedule) {
    boolean scheduled = schedule.get().isPresent();
    meters.flag(
        "quorate.backup.scheduled",
        "1 if this node is configured to create scheduled backups",
        () -> scheduled);
    if (!scheduled) {
      return;
    }
    Supplier<BackupStatus> status = () -> schedule.get().orElseThrow();
    meters.gauge(
        "quorate.backup.age.seconds",
        "Age of the latest restorable backup on this cluster's timeline; +Inf if none is known",
        () ->
            schedule
                .get()
                .filter(BackupStatus::hasAgeMs)
                .map(it -> it.getAgeMs() / 1e3)
                .orElse(Double.POSITIVE_INFINITY));
    meters.gauge(
        "quorate.backup.interval.seconds",
        "Configured time between backups",
        () -> status.get().getIntervalMs() / 1e3);
    meters.gauge(
        "quorate.backup.refused",
        "1 if the backup repository belongs to another cluster, so that nothing is written to it",
        () -> status.get().getRefusal().isEmpty() ? 0 : 1);
    meters.counter(
        "quorate.backup.failures",
        "Failed attempts to create or prune a scheduled backup",
        () -> status.get().getFailures());
  }

  /** Registers the meters of the continuous archive. */
  public void archive(Supplier<ArchiveStatus> status, Duration interval) {
    meters.gauge(
        "quorate.archive.recovery.point.age.seconds",
        "Age of the time up to which every acknowledged write can be restored; +Inf if unknown",
        () -> {
          ArchiveStatus current = status.get();
          return current.hasRecoveryPointAgeMs()
              ? current.getRecoveryPointAgeMs() / 1e3
              : Double.POSITIVE_INFINITY;
        });
    meters.gauge(
        "quorate.archive.interval.seconds",
        "Configured time between archive uploads",
        () -> interval.toMillis() / 1e3);
    meters.counter(
        "quorate.archive.failures",
        "Failed attempts to archive log entries",
        () -> status.get().getFailures());
    meters.counter(
        "quorate.archive.gaps", "Gaps found in the archive", () -> status.get().getGaps());
    meters.counter(
        "quorate.archive.written.bytes",
        "Bytes written to the archive",
        () -> status.get().getBytes());
  }
}
