package io.quorate.client;

/**
 * Indicates that the node, lease, collection or other resource that a request names does not exist.
 */
public final class NotFoundException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public NotFoundException(ErrorDetails details) {
    super(details);
  }
}
