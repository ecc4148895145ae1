package io.quorate.client;

/**
 * Indicates that a write was sent and its outcome is unknown, for a reason other than a timeout.
 * Use {@link QuorateClient#resolve} to determine the outcome.
 */
public final class OutcomeUnknownException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public OutcomeUnknownException(ErrorDetails details) {
    super(details);
  }
}
