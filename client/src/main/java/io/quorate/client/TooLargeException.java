package io.quorate.client;

/** Indicates that a key, a value, a transaction or a message exceeds its size limit. */
public sealed class TooLargeException extends QuorateException permits ResultTooLargeException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public TooLargeException(ErrorDetails details) {
    super(details);
  }
}
