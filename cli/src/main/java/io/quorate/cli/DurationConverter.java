package io.quorate.cli;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses durations such as {@code 500ms}, {@code 5s}, {@code 1.5s}, {@code 1m}, {@code 2h} and
 * {@code 1d}.
 */
public final class DurationConverter implements ITypeConverter<Duration> {
  private static final Pattern PATTERN = Pattern.compile("(\\d{1,12}(?:\\.\\d{1,9})?)(ms|s|m|h|d)");

  /** Also accepts {@code 0s}. */
  public static final class OrZero implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return parse(text)
          .orElseThrow(
              () ->
                  new TypeConversionException(
                      "'"
                          + text
                          + "' is not a valid duration; use a number and a unit, such as 500ms,"
                          + " 5s, 1m, 2h or 1d"));
    }
  }

  @Override
  public Duration convert(String text) {
    var duration = new OrZero().convert(text);
    if (duration.isZero()) {
      throw new TypeConversionException("'" + text + "' is too short; the minimum is 1ms");
    }
    return duration;
  }

  /**
   * Parses a duration and rounds it to milliseconds, so the result may be zero. Returns empty if
   * the text is not a duration.
   */
  public static Optional<Duration> parse(String text) {
    var matcher = PATTERN.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!matcher.matches()) return Optional.empty();
    var unitMs =
        switch (matcher.group(2)) {
          case "ms" -> 1L;
          case "s" -> 1_000L;
          case "m" -> 60_000L;
          case "h" -> 3_600_000L;
          default -> 86_400_000L;
        };
    return Optional.of(
        Duration.ofMillis(Math.round(Double.parseDouble(matcher.group(1)) * unitMs)));
  }
}
