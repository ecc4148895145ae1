package io.quorate.server.config;

import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Converts the values of a setting from and to text.
 *
 * @param expected a description of the valid values, which follows "expected" in error messages
 * @param parse the parser, which throws {@link IllegalArgumentException} or {@link
 *     ArithmeticException} for invalid text
 */
record SettingType<T>(String expected, Function<String, T> parse, Function<T, String> print) {
  SettingType<T> where(String expected, Predicate<T> isValid) {
    return new SettingType<>(
        expected,
        text -> {
          T value = parse.apply(text);
          if (!isValid.test(value)) {
            throw new IllegalArgumentException("out of range");
          }
          return value;
        },
        print);
  }

  /**
   * Returns a type that reports malformed text with {@code syntax}, even if {@link #where} later
   * replaces the description of the valid values.
   */
  SettingType<T> withSyntax(String syntax) {
    return new SettingType<>(
        expected,
        text -> {
          try {
            return parse.apply(text);
          } catch (IllegalArgumentException e) {
            throw new SyntaxException(syntax, e);
          }
        },
        print);
  }

  SettingType<T> printedAs(Function<T, String> printer) {
    return new SettingType<>(expected, parse, printer);
  }

  /**
   * Indicates that a value is malformed rather than out of range. The message describes the format,
   * and follows "expected" in the error that is reported.
   */
  static final class SyntaxException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    SyntaxException(String expected, Throwable cause) {
      super(expected, cause);
    }
  }
}
