package io.quorate.cli.security;

import io.quorate.cli.DurationConverter;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses the lifetime of a CA, which is limited because X.509 dates end with the year 9999. */
final class CaLifetimeConverter implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofDays(36_500);

  @Override
  public Duration convert(String text) {
    var lifetime = new DurationConverter().convert(text);
    if (lifetime.compareTo(MAX) > 0) {
      throw new TypeConversionException("'" + text + "' is too long; the maximum is 36500d");
    }
    return lifetime;
  }
}
