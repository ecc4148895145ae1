package io.quorate.client;

/**
 * Indicates that a consistency token, or the client itself, predates a restore or a forced recovery
 * of the cluster.
 */
public final class EpochChangedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /**
   * Creates an exception with the given details.
   *
   * @param details the error code, the outcome and the other details of the failure
   */
  public EpochChangedException(ErrorDetails details) {
    super(details);
  }
}
