package io.quorate.server.transport.peer;

/**
 * A question to a peer got no answer: the link broke, or the deadline passed. Carries no stack
 * trace: it is an answer, not a bug.
 */
public final class PeerConnectionException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The deadline passed while the link was, as far as known, in order. */
  private final boolean timedOut;

  private final boolean sent;
  private final boolean stranger;

  private PeerConnectionException(
      boolean sent, boolean timedOut, boolean stranger, String message) {
    super(message, null, false, false);
    this.sent = sent;
    this.timedOut = timedOut;
    this.stranger = stranger;
  }

  static PeerConnectionException broken(boolean sent, String message) {
    return new PeerConnectionException(sent, false, false, message);
  }

  static PeerConnectionException timedOut(boolean sent, String message) {
    return new PeerConnectionException(sent, true, false, message);
  }

  static PeerConnectionException stranger(String message) {
    return new PeerConnectionException(false, false, true, message);
  }

  /** Another node answers at the peer's address, and says what it is. */
  public boolean isStranger() {
    return stranger;
  }

  /**
   * False: the question surely never reached the peer. True: it may have had, or still get, its
   * effect.
   */
  public boolean sent() {
    return sent;
  }

  public boolean timedOut() {
    return timedOut;
  }
}
