package io.quorate.server.api;

import io.quorate.proto.internal.v1.DelegatedCaller;

/**
 * Identifies the sender of a request.
 *
 * @param name the name that the client supplied, or its address if it supplied none. A forwarded
 *     request keeps the original client's name if that is known, and otherwise has the name of the
 *     forwarding node
 * @param credentials the proof of identity that the transport received
 * @param principal the verified identity, once the request has been authorized
 */
public record Caller(Origin origin, String name, Credentials credentials, Principal principal) {
  /** Creates a caller that has not been authorized yet. */
  public Caller(Origin origin, String name, Credentials credentials) {
    this(origin, name, credentials, Principal.NONE);
  }

  /** Creates a caller that connected without TLS and presented no credentials. */
  public Caller(Origin origin, String name) {
    this(origin, name, Credentials.PLAINTEXT);
  }

  /** The source of a request: a client, another node that forwards it, or this node itself. */
  public enum Origin {
    CLIENT,
    NODE,
    SELF
  }

  public static final Caller SELF = new Caller(Origin.SELF, "this node", Credentials.LOCAL);

  /**
   * Returns whether another node forwarded the request. Such a request is never forwarded again,
   * which prevents loops.
   */
  public boolean isNode() {
    return origin == Origin.NODE;
  }

  /** Returns the address of the original client, also if another node forwarded the request. */
  public String clientAddress() {
    return credentials instanceof Credentials.Delegated(DelegatedCaller client)
        ? client.getAddress()
        : name;
  }

  /**
   * Returns the name under which the caller shares a node's capacity with others: its user or,
   * without access control, the address of its connection.
   */
  public String client() {
    return principal.user().isEmpty() ? clientAddress() : principal.user();
  }

  /**
   * Returns the owner to which per-client limits charge this request: {@code user NAME}, or {@code
   * host ADDRESS} if the caller is not a user.
   */
  public String limitKey() {
    String user = principal.user();
    return user.isEmpty() ? hostKey() : "user " + user;
  }

  /** Returns {@code host ADDRESS}, the owner of the caller's connection. */
  public String hostKey() {
    int port = name.lastIndexOf(':');
    return "host " + (port < 0 ? name : name.substring(0, port));
  }

  /** Returns the verified identity in the form in which it is forwarded to another node. */
  public DelegatedCaller delegate() {
    return DelegatedCaller.newBuilder()
        .setUser(principal.user())
        .setTokenId(principal.tokenId())
        .setNode(principal.node())
        .setAddress(clientAddress())
        .build();
  }

  /** Returns this caller under the name that the election history and the log record. */
  public Caller asRequester() {
    return principal.name().isEmpty()
        ? this
        : new Caller(origin, principal.name(), credentials, principal);
  }

  /** Returns this caller with its verified identity. */
  public Caller authorizedAs(Principal verified) {
    return new Caller(origin, name, credentials, verified);
  }
}
