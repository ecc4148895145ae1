package io.quorate.server.config;

/**
 * Indicates that a value is malformed rather than out of range. The message describes the format,
 * and follows "expected" in the error that is reported.
 */
final class SettingSyntaxException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  SettingSyntaxException(String expected, Throwable cause) {
    super(expected, cause);
  }
}
