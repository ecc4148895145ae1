package io.quorate.client;

/**
 * Indicates that an acknowledged write was rolled back, for example by a failover or a restore. The
 * log position in the write's consistency token is no longer part of the cluster's history.
 */
public final class WriteLostException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public WriteLostException(ErrorDetails details) {
    super(details);
  }
}
