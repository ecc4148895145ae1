package io.quorate.client;

/** A safety check refused it; the message says what would be lost or stop. */
public final class UnsafeOperationException extends QuorateException {
  private static final long serialVersionUID = 1;

  public UnsafeOperationException(ErrorDetails failure) {
    super(failure);
  }
}
