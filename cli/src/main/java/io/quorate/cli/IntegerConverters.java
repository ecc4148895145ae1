package io.quorate.cli;

import java.math.BigInteger;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts integer arguments. Replaces picocli's converters, whose error messages mention Java
 * types.
 */
final class IntegerConverters {
  private IntegerConverters() {}

  static CommandLine addTo(CommandLine line) {
    return line.registerConverter(int.class, IntegerConverters::toInt)
        .registerConverter(Integer.class, IntegerConverters::toInt)
        .registerConverter(long.class, IntegerConverters::toLong)
        .registerConverter(Long.class, IntegerConverters::toLong);
  }

  private static int toInt(String text) {
    return (int) parseInRange(text, Integer.MIN_VALUE, Integer.MAX_VALUE);
  }

  private static long toLong(String text) {
    return parseInRange(text, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private static long parseInRange(String text, long min, long max) {
    BigInteger number;
    try {
      number = new BigInteger(text.strip());
    } catch (NumberFormatException e) {
      throw new TypeConversionException("'" + text + "' is not an integer");
    }
    if (number.compareTo(BigInteger.valueOf(max)) > 0) {
      throw new TypeConversionException("'" + text + "' is too large; the maximum is " + max);
    }
    if (number.compareTo(BigInteger.valueOf(min)) < 0) {
      throw new TypeConversionException("'" + text + "' is too small; the minimum is " + min);
    }
    return number.longValueExact();
  }
}
