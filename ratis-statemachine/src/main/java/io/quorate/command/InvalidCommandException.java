package io.quorate.command;

/**
 * Thrown if a command is invalid and can never succeed. Commands are validated on construction, so
 * no invalid instance exists.
 */
public class InvalidCommandException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public InvalidCommandException(String message) {
    super(message);
  }
}
