package io.quorate.client;

/**
 * Indicates that a node or a consistency token belongs to a different cluster than this client. A
 * client stays bound to the first cluster that it reaches; create a new client to use another
 * cluster.
 */
public final class WrongClusterException extends QuorateException {
  private static final long serialVersionUID = 1;

  /** Creates an exception with the given details. */
  public WrongClusterException(ErrorDetails details) {
    super(details);
  }
}
