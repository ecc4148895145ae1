package io.quorate.client;

/**
 * Indicates that an operation was aborted. For a write, this means that the client asked for its
 * outcome before it was applied, which cancels the write permanently. For a promotion, it means
 * that a node other than the requested one ended up as the primary.
 */
public final class AbortedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public AbortedException(ErrorDetails details) {
    super(details);
  }
}
