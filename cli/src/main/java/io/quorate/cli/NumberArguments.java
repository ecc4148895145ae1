package io.quorate.cli;

import io.quorate.command.Limits;
import io.quorate.server.api.InRange;
import io.quorate.server.config.UnitParser;
import java.lang.reflect.AnnotatedElement;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts the integers and durations of all commands, and checks them against their {@link
 * InRange} before a command runs. A duration without that annotation may be from 1ms to 24d.
 */
public final class NumberArguments {
  public static final long DAY_MS = 86_400_000;

  /** The number of whole days that fit in the 31 bits that the protocol has for a timeout. */
  private static final long MAX_WAIT_MS = 24 * DAY_MS;

  private NumberArguments() {}

  /** Registers converters that may truncate a number, because {@link #problem} reads its text. */
  static CommandLine addConverters(CommandLine line) {
    return line.registerConverter(int.class, text -> integer(text).intValue())
        .registerConverter(Integer.class, text -> integer(text).intValue())
        .registerConverter(long.class, text -> integer(text).longValue())
        .registerConverter(Long.class, text -> integer(text).longValue())
        .registerConverter(Duration.class, NumberArguments::duration);
  }

  /** Returns the error message if a value of an argument is out of range. */
  static Optional<String> problem(ArgSpec arg, String name, String text) {
    var type = arg.auxiliaryTypes()[0];
    var range =
        arg.userObject() instanceof AnnotatedElement field
            ? field.getAnnotation(InRange.class)
            : null;
    if (type == Duration.class) {
      var min = Duration.ofMillis(range == null ? 1 : range.min());
      var max = Duration.ofMillis(range == null ? MAX_WAIT_MS : range.max());
      return Optional.of(duration(text))
          .filter(value -> value.compareTo(min) < 0 || value.compareTo(max) > 0)
          .map(_ -> Limits.outOfRange(name, UnitParser.print(min), UnitParser.print(max), text));
    }
    var isInt = type == int.class || type == Integer.class;
    if (!isInt && type != long.class && type != Long.class) return Optional.empty();
    long largest = isInt ? Integer.MAX_VALUE : Long.MAX_VALUE;
    var min = BigInteger.valueOf(range == null ? 0 : range.min());
    var max = BigInteger.valueOf(range == null ? largest : Math.min(range.max(), largest));
    return Optional.of(integer(text))
        .filter(value -> value.compareTo(min) < 0 || value.compareTo(max) > 0)
        .map(_ -> Limits.outOfRange(name, min, max, text));
  }

  /** Parses a duration such as {@code 500ms} or {@code 1.5s}, without checking its range. */
  public static Optional<Duration> parseDuration(String text) {
    return UnitParser.parseDuration(text.strip().toLowerCase(Locale.ROOT));
  }

  static Duration duration(String text) {
    var hint =
        "' is not a valid duration; use a number and a unit, such as 500ms, 5s, 1m, 2h or 1d";
    return parseDuration(text).orElseThrow(() -> new TypeConversionException("'" + text + hint));
  }

  private static BigInteger integer(String text) {
    try {
      return new BigInteger(text.strip());
    } catch (NumberFormatException e) {
      throw new TypeConversionException("'" + text + "' is not an integer");
    }
  }
}
