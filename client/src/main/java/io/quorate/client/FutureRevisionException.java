package io.quorate.client;

/**
 * Indicates that a watch's start revision is higher than the cluster's next revision, or that the
 * revision of a read is higher than the current one.
 */
public final class FutureRevisionException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public FutureRevisionException(ErrorDetails details) {
    super(details);
  }
}
