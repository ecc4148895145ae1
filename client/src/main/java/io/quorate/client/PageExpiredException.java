package io.quorate.client;

/**
 * Indicates that a scan cannot continue because its page token has expired, was issued by another
 * node, or refers to a snapshot that was released. Restart the scan.
 */
public final class PageExpiredException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public PageExpiredException(ErrorDetails details) {
    super(details);
  }
}
