package io.quorate.client;

/**
 * Indicates that a safety check rejected an administrative operation. The message says which data
 * would be lost or what would become unavailable.
 */
public final class UnsafeOperationException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public UnsafeOperationException(ErrorDetails details) {
    super(details);
  }
}
