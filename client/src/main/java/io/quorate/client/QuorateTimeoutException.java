package io.quorate.client;

/**
 * Indicates that a call's timeout expired. {@link #outcome} says whether a write may have taken
 * effect.
 */
public final class QuorateTimeoutException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public QuorateTimeoutException(ErrorDetails details) {
    super(details);
  }
}
