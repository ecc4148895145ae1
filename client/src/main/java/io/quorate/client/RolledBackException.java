package io.quorate.client;

/** Indicates that the client has seen state that a restore or a forced promotion has discarded. */
public final class RolledBackException extends QuorateException {
  private static final long serialVersionUID = 1;

  /**
   * Creates an exception with the given details.
   *
   * @param details the error code, the outcome and the other details of the failure
   */
  public RolledBackException(ErrorDetails details) {
    super(details);
  }
}
