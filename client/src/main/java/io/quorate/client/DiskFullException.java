package io.quorate.client;

/**
 * Indicates that a write was rejected because the nodes that could accept it are out of disk space.
 */
public final class DiskFullException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public DiskFullException(ErrorDetails details) {
    super(details);
  }
}
