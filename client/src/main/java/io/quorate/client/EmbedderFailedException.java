package io.quorate.client;

/** Indicates that the collection's embedder is unreachable or returned an invalid response. */
public final class EmbedderFailedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public EmbedderFailedException(ErrorDetails details) {
    super(details);
  }
}
