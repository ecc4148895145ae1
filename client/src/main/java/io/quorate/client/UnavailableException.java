package io.quorate.client;

/**
 * Indicates that no node could serve a call. The cluster has no leader, the nodes are unreachable,
 * not ready or shutting down, or this client is closed.
 */
public final class UnavailableException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public UnavailableException(ErrorDetails details) {
    super(details);
  }
}
