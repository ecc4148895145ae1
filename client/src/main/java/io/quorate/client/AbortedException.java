package io.quorate.client;

/**
 * Indicates that an operation was aborted. Either a write was found not to have been applied and is
 * now prevented from ever being applied, or a promotion ended with a primary other than the
 * requested one.
 */
public final class AbortedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /**
   * Creates an exception with the given details.
   *
   * @param details the error code, the outcome and the other details of the failure
   */
  public AbortedException(ErrorDetails details) {
    super(details);
  }
}
