package io.quorate.client;

/** Indicates that a node has detected that its data is corrupt, and refuses to serve it. */
public final class DataCorruptException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public DataCorruptException(ErrorDetails details) {
    super(details);
  }
}
