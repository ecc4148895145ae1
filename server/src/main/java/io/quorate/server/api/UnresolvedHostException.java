package io.quorate.server.api;

/** Reports that a request to another node was not sent because its host name does not resolve. */
public final class UnresolvedHostException extends RequestException {
  private static final long serialVersionUID = 1L;

  public UnresolvedHostException(String address) {
    super(unavailable("cannot resolve the host name of " + address).error());
  }
}
