package io.quorate.client;

/**
 * Indicates that the result of a valid request does not fit in a response, or in the node's memory
 * for unread replies. Request fewer keys or documents, or use {@link Kv#getAll} or {@link
 * DocumentCollection#searchAll}.
 */
public final class ResultTooLargeException extends TooLargeException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public ResultTooLargeException(ErrorDetails details) {
    super(details);
  }
}
