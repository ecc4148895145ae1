package io.quorate.client;

/** Indicates a bug in the server or in this client. Please report it. */
public final class InternalException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public InternalException(ErrorDetails details) {
    super(details);
  }
}
