package io.quorate.harness.text;

import java.time.Duration;
import java.util.Locale;

/** Formats durations for messages. */
public final class DurationFormat {
  private DurationFormat() {}

  /** Returns a short form that the command line also accepts, such as {@code 1.5s}. */
  public static String of(Duration duration) {
    var ms = duration.toMillis();
    if (ms < 1_000) return ms + "ms";
    if (ms % 1_000 != 0) return String.format(Locale.ROOT, "%.1fs", ms / 1_000.0);
    if (ms % 60_000 != 0) return ms / 1_000 + "s";
    if (ms % 3_600_000 != 0) return ms / 60_000 + "m";
    return ms / 3_600_000 + "h";
  }
}
