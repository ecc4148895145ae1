package io.quorate.server.api;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.v1.ClientId;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the sender of a request.
 *
 * @param name the address of the client or, for a forwarded request, the name of the forwarding
 *     node
 * @param credentials the proof of identity that the transport received
 * @param principal the verified identity, once the request has been authorized
 * @param clientName the unverified name under which the client's load is reported, or empty
 */
public record Caller(
    Origin origin, String name, Credentials credentials, Principal principal, String clientName) {
  private static final int MAX_CLIENT_NAME_LENGTH = 64;
  private static final Interner<ClientId> IDS = Interners.newWeakInterner();

  public Caller(Origin origin, String name, Credentials credentials, Principal principal) {
    this(
        origin,
        name,
        credentials,
        principal,
        credentials instanceof Credentials.Delegated peer ? peer.client().getClientName() : "");
  }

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
   * Returns the key under which the caller shares a node's capacity with others: its user or,
   * without access control, its connection.
   */
  public ClientKey client() {
    return ClientKey.of(principal.user(), clientAddress());
  }

  /** Returns the key for the configured limits per client, which reconnecting must not evade. */
  public ClientKey userOrHost() {
    return principal.user().isEmpty() ? host() : client();
  }

  /** Returns the key of the host that has opened the caller's connection. */
  public ClientKey host() {
    return new ClientKey(ClientKey.Kind.HOST, host(name));
  }

  private static String host(String address) {
    int port = address.lastIndexOf(':');
    return port < 0 ? address : address.substring(0, port);
  }

  /**
   * Returns the interned identity under which the load of all of the client's connections is
   * reported.
   */
  public ClientId id() {
    return IDS.intern(
        ClientId.newBuilder()
            .setName(clientName)
            .setUser(principal.name())
            .setHost(host(clientAddress()))
            .build());
  }

  /** Returns this caller, named after the first word of its User-Agent header. */
  public Caller withUserAgent(@Nullable String header) {
    if (header == null) {
      return this;
    }
    int space = header.indexOf(' ');
    String word = urlDecode(space < 0 ? header : header.substring(0, space));
    return new Caller(
        origin, name, credentials, principal, Ascii.truncate(word, MAX_CLIENT_NAME_LENGTH, "..."));
  }

  private static String urlDecode(String text) {
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notEncoded) {
      return text;
    }
  }

  /** Returns the verified identity in the form in which it is forwarded to another node. */
  public DelegatedCaller delegate() {
    return DelegatedCaller.newBuilder()
        .setUser(principal.user())
        .setTokenId(principal.tokenId())
        .setNode(principal.node())
        .setAddress(clientAddress())
        .setClientName(clientName)
        .build();
  }

  /**
   * Returns {@code NAME at HOST} for the election history and the log, also if another node
   * forwarded the request. The name is the user's or, without one, the client's unverified name.
   */
  public String requester() {
    String known = principal.name().isEmpty() ? clientName : principal.name();
    String prefix = known.isEmpty() ? "" : known + " at ";
    return CharMatcher.javaIsoControl().removeFrom(prefix + host(clientAddress()));
  }

  /** Returns this caller with its verified identity. */
  public Caller authorizedAs(Principal verified) {
    return new Caller(origin, name, credentials, verified, clientName);
  }
}
