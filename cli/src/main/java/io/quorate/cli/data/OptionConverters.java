package io.quorate.cli.data;

import io.quorate.client.ConsistencyToken;
import io.quorate.client.ReadPreference;
import io.quorate.client.WriteConcern;
import java.util.function.Function;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Picocli converters for option types from the client library, such as write concerns. The
 * converters reuse the library's error messages, which already list the valid values.
 */
final class OptionConverters {
  private OptionConverters() {}

  static final class Concern implements ITypeConverter<WriteConcern> {
    @Override
    public WriteConcern convert(String text) {
      return parse(text, WriteConcern::parse);
    }
  }

  static final class Preference implements ITypeConverter<ReadPreference> {
    @Override
    public ReadPreference convert(String text) {
      return parse(text, ReadPreference::parse);
    }
  }

  static final class TokenText implements ITypeConverter<ConsistencyToken> {
    @Override
    public ConsistencyToken convert(String text) {
      if (text.startsWith("qt_")) {
        throw new TypeConversionException(
            "expected a consistency token, but found a bearer token; use --token-file for it");
      }
      return parse(text, ConsistencyToken::parse);
    }
  }

  private static <T> T parse(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(String.valueOf(e.getMessage()));
    }
  }
}
