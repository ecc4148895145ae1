package io.quorate.client;

/** Indicates that a request is invalid. Retrying the same request cannot succeed. */
public final class InvalidArgumentException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public InvalidArgumentException(ErrorDetails details) {
    super(details);
  }
}
