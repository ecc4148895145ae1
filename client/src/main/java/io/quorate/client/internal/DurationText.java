package io.quorate.client.internal;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Parses and formats durations such as {@code 500ms}, {@code 5s}, {@code 2m} and {@code 1h}. The
 * parser also accepts ISO 8601.
 */
public final class DurationText {
  /** A number of days with 14 digits still fits in a Duration. */
  private static final Pattern SHORT_FORM = Pattern.compile("(\\d{1,14})(ms|s|m|h|d)");

  private DurationText() {}

  public static Duration parse(String text) {
    var match = SHORT_FORM.matcher(text.toLowerCase(Locale.ROOT));
    if (match.matches()) {
      var amount = Long.parseLong(match.group(1));
      return switch (match.group(2)) {
        case "ms" -> Duration.ofMillis(amount);
        case "s" -> Duration.ofSeconds(amount);
        case "m" -> Duration.ofMinutes(amount);
        case "h" -> Duration.ofHours(amount);
        default -> Duration.ofDays(amount);
      };
    }
    try {
      return Duration.parse(text);
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException(
          "duration must be an integer followed by ms, s, m, h or d, such as 500ms; found \""
              + text
              + "\"",
          e);
    }
  }

  public static String format(Duration duration) {
    var seconds = duration.toSeconds();
    if (duration.toNanosPart() != 0) {
      var isWholeMillis = duration.toNanosPart() % 1_000_000 == 0 && seconds == (int) seconds;
      return isWholeMillis ? duration.toMillis() + "ms" : duration.toString();
    }
    if (seconds == 0 || seconds % 3600 != 0) {
      return seconds + "s";
    }
    return seconds % 86_400 == 0 ? duration.toDays() + "d" : duration.toHours() + "h";
  }
}
