package io.quorate.command;

/** Thrown if a key, value or transaction exceeds its size limit. */
public final class TooLargeException extends InvalidCommandException {
  private static final long serialVersionUID = 1;

  public TooLargeException(String message) {
    super(message);
  }
}
