package io.quorate.cli.backup;

import io.quorate.cli.Terminal;
import io.quorate.cli.output.ProgressLine;
import io.quorate.harness.text.DurationFormat;
import io.quorate.server.backup.ProgressListener;
import java.time.Duration;
import java.util.Locale;

/** Shows the current phase of a backup or restore, with the estimated time remaining. */
public final class BackupProgressPrinter implements ProgressListener, AutoCloseable {
  private static final double MIB = 1 << 20;

  private final ProgressLine line;
  private String currentPhase = "";
  private long total;
  private long doneAtPhaseStart;
  private long phaseStartNanos;

  public BackupProgressPrinter(Terminal terminal) {
    line = new ProgressLine(terminal, this::text);
  }

  @Override
  public void onProgress(String phase, long done, long newTotal) {
    if (!phase.equals(currentPhase)) {
      currentPhase = phase;
      doneAtPhaseStart = done;
      phaseStartNanos = System.nanoTime();
    }
    total = newTotal;
    line.show(done);
  }

  private String text(long done) {
    if (total == 0) return done == 0 ? currentPhase : "%,d %s".formatted(done, currentPhase);
    var text = "%s: %s of %s".formatted(currentPhase, formatSize(done), formatSize(total));
    if (done <= doneAtPhaseStart) return text;
    var remainingNanos =
        (double) (System.nanoTime() - phaseStartNanos) / (done - doneAtPhaseStart) * (total - done);
    return text
        + ", %s left"
            .formatted(DurationFormat.of(Duration.ofSeconds((long) (remainingNanos / 1e9) + 1)));
  }

  /** Formats a size in MiB. */
  static String formatSize(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / MIB);
  }

  /** Erases the progress line so that the result can be printed in its place. */
  public void clear() {
    line.close();
  }

  @Override
  public void close() {
    clear();
  }
}
