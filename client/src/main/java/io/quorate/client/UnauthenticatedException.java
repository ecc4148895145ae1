package io.quorate.client;

/**
 * Indicates that the client presented no credentials, or that they are unknown, expired or revoked.
 * Also thrown if the TLS handshake with every node fails, for example because the client does not
 * trust the nodes' certificates.
 */
public final class UnauthenticatedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public UnauthenticatedException(ErrorDetails details) {
    super(details);
  }
}
