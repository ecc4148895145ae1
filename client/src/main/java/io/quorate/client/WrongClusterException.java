package io.quorate.client;

/**
 * Another cluster answers where this client's was, or the token is of another one. A client stays
 * in the cluster that it reached first: make a new one to go on with the other.
 */
public final class WrongClusterException extends QuorateException {
  private static final long serialVersionUID = 1;

  public WrongClusterException(ErrorDetails failure) {
    super(failure);
  }
}
