package io.quorate.checker.history;

import java.io.IOException;

/**
 * Signals that the input is not a valid history. The message identifies the first invalid line and
 * the reason.
 */
public final class MalformedHistoryException extends IOException {
  private static final long serialVersionUID = 1;

  private final long line;

  MalformedHistoryException(String source, long line, String reason) {
    super(source + ", line " + line + ": " + reason);
    this.line = line;
  }

  /** Returns the 1-based number of the invalid line. */
  public long line() {
    return line;
  }
}
