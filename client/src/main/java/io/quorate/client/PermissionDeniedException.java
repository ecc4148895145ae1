package io.quorate.client;

/** Indicates that the authenticated user lacks a permission that the request needs. */
public final class PermissionDeniedException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public PermissionDeniedException(ErrorDetails details) {
    super(details);
  }
}
