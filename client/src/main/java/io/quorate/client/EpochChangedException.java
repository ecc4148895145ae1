package io.quorate.client;

/**
 * Indicates that the cluster has been restored from a backup or forcibly recovered since a
 * consistency token was issued, or since the client connected.
 */
public final class EpochChangedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public EpochChangedException(ErrorDetails details) {
    super(details);
  }
}
