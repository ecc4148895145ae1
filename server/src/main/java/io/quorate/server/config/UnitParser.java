package io.quorate.server.config;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats sizes such as {@code 64MiB} and durations such as {@code 150ms}. */
public final class UnitParser {
  private static final Pattern QUANTITY =
      Pattern.compile("(\\d{1,18}(?:\\.\\d{1,9})?)\\s*([A-Za-z]*)");
  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

  private UnitParser() {}

  /** Parses a size. A number without a unit is in bytes. */
  static long bytes(String text) {
    Matcher matcher = QUANTITY.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("expected a number with a unit");
    }
    long unit =
        switch (matcher.group(2)) {
          case "", "B" -> 1L;
          case "KiB" -> 1L << 10;
          case "MiB" -> 1L << 20;
          case "GiB" -> 1L << 30;
          case "TiB" -> 1L << 40;
          default -> throw new IllegalArgumentException("unknown unit " + matcher.group(2));
        };
    return Math.multiplyExact(Long.parseLong(matcher.group(1)), unit);
  }

  /**
   * Parses a duration and rounds it to milliseconds, or returns empty if the text is not one. The
   * unit is required, because a bare number could mean seconds or milliseconds. A value that would
   * overflow becomes the largest number of milliseconds, which is outside of every range.
   */
  public static Optional<Duration> parseDuration(String text) {
    Matcher matcher = QUANTITY.matcher(text);
    Long unit = matcher.matches() ? MILLIS.get(matcher.group(2)) : null;
    return Optional.ofNullable(unit)
        .map(
            millis -> Duration.ofMillis(Math.round(Double.parseDouble(matcher.group(1)) * millis)));
  }

  /** Formats a size in the largest unit that divides it evenly. */
  static String print(long bytes) {
    String[] units = {"B", "KiB", "MiB", "GiB", "TiB"};
    int unit = 0;
    long value = bytes;
    while (value != 0 && value % 1024 == 0 && unit < units.length - 1) {
      value /= 1024;
      unit++;
    }
    return value + units[unit];
  }

  /** Formats a duration in the largest unit that divides it evenly. */
  public static String print(Duration duration) {
    long millis = duration.toMillis();
    if (millis == 0 || millis % 1_000 != 0) {
      return millis + "ms";
    }
    long seconds = millis / 1_000;
    if (seconds % 60 != 0) {
      return seconds + "s";
    }
    if (seconds % 3_600 != 0) {
      return seconds / 60 + "m";
    }
    return seconds % 86_400 != 0 ? seconds / 3_600 + "h" : seconds / 86_400 + "d";
  }
}
