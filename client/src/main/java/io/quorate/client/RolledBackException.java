package io.quorate.client;

/**
 * Indicates that the client has seen state that a restore or a forced promotion has discarded.
 * Discard the values that you have cached or derived from earlier reads, and read them again.
 *
 * <p>A client reports each rollback once. The call that fails has no effect, and later calls work
 * normally. If one of the client's own writes was discarded, it throws {@link WriteLostException}
 * instead.
 */
public final class RolledBackException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public RolledBackException(ErrorDetails details) {
    super(details);
  }
}
