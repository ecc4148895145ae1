package io.quorate.client;

/**
 * Indicates that the contacted node is not the leader and could not forward the request, and that
 * the client found no leader before the timeout.
 */
public final class NotLeaderException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public NotLeaderException(ErrorDetails details) {
    super(details);
  }
}
