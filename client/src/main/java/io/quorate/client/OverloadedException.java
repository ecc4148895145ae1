package io.quorate.client;

/**
 * Indicates that a bounded queue on the node or in this client is full. {@link #retryAfter} says
 * how long to wait before retrying.
 */
public final class OverloadedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public OverloadedException(ErrorDetails details) {
    super(details);
  }
}
