package io.quorate.client;

/**
 * Indicates that the client's session expired or was lost, together with the recorded results of
 * its earlier writes. Later calls use a new session.
 */
public final class SessionExpiredException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public SessionExpiredException(ErrorDetails details) {
    super(details);
  }
}
