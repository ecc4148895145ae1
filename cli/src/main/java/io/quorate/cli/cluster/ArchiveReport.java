package io.quorate.cli.cluster;

import io.quorate.client.ArchiveStatus;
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
}
