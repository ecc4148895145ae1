package io.quorate.client;

/**
 * Indicates that a write was rolled back: its consistency token is not part of the cluster's
 * current history.
 */
public final class WriteLostException extends QuorateException {
  private static final long serialVersionUID = 1;

  /**
   * Creates an exception with the given details.
   *
   * @param details the error code, the outcome and the other details of the failure
   */
  public WriteLostException(ErrorDetails details) {
    super(details);
  }
}
