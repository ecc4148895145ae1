package io.quorate.client;

/**
 * Indicates that the changes after a watch's cursor, token or revision, or after the revision of a
 * read, are no longer retained.
 */
public final class CursorExpiredException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public CursorExpiredException(ErrorDetails details) {
    super(details);
  }
}
