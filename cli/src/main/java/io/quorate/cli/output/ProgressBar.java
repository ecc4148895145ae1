package io.quorate.cli.output;

import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * Formats a bar and the remaining time, for the start of a {@link ProgressLine}. The estimate uses
 * the average speed since the first call, so that startup and skipped input do not distort it. Not
 * thread-safe.
 */
public final class ProgressBar {
  private static final int WIDTH = 20;

  private final LongSupplier nanoTime;
  private double firstFraction = Double.NaN;
  private long firstNanos;

  public ProgressBar() {
    this(System::nanoTime);
  }

  ProgressBar(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Returns the bar, followed by a space.
   *
   * @param fraction the completed part, from 0 to 1; if it is NaN, the result is empty
   */
  public String text(double fraction) {
    if (Double.isNaN(fraction)) return "";
    var now = nanoTime.getAsLong();
    if (Double.isNaN(firstFraction)) {
      firstFraction = fraction;
      firstNanos = now;
    }
    var done = Math.min(fraction, 1);
    var filled = (int) (done * WIDTH);
    var bar = "#".repeat(filled) + "-".repeat(WIDTH - filled);
    var text = String.format(Locale.ROOT, "[%s] %3d%% ", bar, (int) (done * 100));
    if (done <= firstFraction) return text;
    var seconds = Math.round((now - firstNanos) / 1e9 / (done - firstFraction) * (1 - done));
    return text
        + String.format(
            Locale.ROOT, "%d:%02d:%02d left, ", seconds / 3600, seconds / 60 % 60, seconds % 60);
  }
}
