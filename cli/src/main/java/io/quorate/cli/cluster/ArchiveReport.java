package io.quorate.cli.cluster;

import io.quorate.client.ArchiveStatus;
import io.quorate.json.Json;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** Formats the state of the continuous archive for {@code quorate status}. */
final class ArchiveReport {
  private ArchiveReport() {}

  /** Returns complete lines. A current error is not among them, because it is a warning. */
  static String text(ArchiveStatus archive) {
    String point =
        archive
            .recoveryPoint()
            .map(
                it ->
                    String.format(
                        Locale.ROOT,
                        "recovery point %s (%.1f s ago, index %d)",
                        it.time().truncatedTo(ChronoUnit.SECONDS),
                        it.age().toMillis() / 1e3,
                        it.index()))
            .orElse("no recovery point is known yet");
    return "archive: %s in %s\n".formatted(point, archive.repository())
        + archive.lastGap().map(gap -> "latest gap in the archive: " + gap + "\n").orElse("");
  }

  static Json.Fields json(ArchiveStatus archive) {
    var point = archive.recoveryPoint();
    return Json.fields()
        .add("repository", archive.repository())
        .add("writer", archive.writer())
        .add("recovery_point_index", point.map(ArchiveStatus.RecoveryPoint::index))
        .add("recovery_point_ms", point.map(it -> it.time().toEpochMilli()))
        .add("recovery_point_age_ms", point.map(it -> it.age().toMillis()))
        .add("error", archive.error())
        .add("failures", archive.failures())
        .add("gaps", archive.gaps())
        .add("last_gap", archive.lastGap())
        .add("bytes", archive.bytes());
  }
}
