package io.quorate.client;

/**
 * The operation was resolved as not applied and can never be applied; or a promotion has ended with
 * another primary than the one that was wanted.
 */
public final class AbortedException extends QuorateException {
  private static final long serialVersionUID = 1;

  public AbortedException(ErrorDetails failure) {
    super(failure);
  }
}
