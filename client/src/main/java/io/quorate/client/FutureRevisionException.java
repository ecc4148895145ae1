package io.quorate.client;

/** Indicates that a watch's start revision is higher than the cluster's next revision. */
public final class FutureRevisionException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public FutureRevisionException(ErrorDetails details) {
    super(details);
  }
}
