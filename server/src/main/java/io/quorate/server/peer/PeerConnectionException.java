package io.quorate.server.peer;

/**
 * Signals that a request to a peer got no response, because the connection failed or the deadline
 * passed. This is an expected outcome, so the exception has no stack trace.
 */
public final class PeerConnectionException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Whether the deadline passed while the connection still appeared healthy. */
  private final boolean timedOut;

  private final boolean sent;
  private final boolean wrongPeer;

  private PeerConnectionException(
      boolean sent, boolean timedOut, boolean wrongPeer, String message) {
    super(message, null, false, false);
    this.sent = sent;
    this.timedOut = timedOut;
    this.wrongPeer = wrongPeer;
  }

  static PeerConnectionException broken(boolean sent, String message) {
    return new PeerConnectionException(sent, false, false, message);
  }

  static PeerConnectionException timedOut(boolean sent, String message) {
    return new PeerConnectionException(sent, true, false, message);
  }

  static PeerConnectionException wrongPeer(String message) {
    return new PeerConnectionException(false, false, true, message);
  }

  /**
   * Returns whether a different node than the expected peer responded at the peer's address. The
   * message has the details.
   */
  public boolean isWrongPeer() {
    return wrongPeer;
  }

  /**
   * Returns whether the request may have reached the peer. If true, the request may have taken
   * effect or may still do so. If false, it was definitely not delivered.
   */
  public boolean sent() {
    return sent;
  }

  public boolean timedOut() {
    return timedOut;
  }
}
