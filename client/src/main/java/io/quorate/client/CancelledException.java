package io.quorate.client;

/**
 * Indicates that a call was abandoned because the calling thread was interrupted. {@link #outcome}
 * says whether a write may still take effect.
 */
public final class CancelledException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public CancelledException(ErrorDetails details) {
    super(details);
  }
}
