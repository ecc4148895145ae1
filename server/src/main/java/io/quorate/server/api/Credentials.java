package io.quorate.server.api;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.tls.BearerToken;
import java.security.cert.X509Certificate;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The proof of identity that a transport received with a request. Credentials never come from the
 * fields of a client's request, and never contain a secret.
 */
public sealed interface Credentials {
  Credentials PLAINTEXT = new Anonymous(false);
  Credentials ANONYMOUS = new Anonymous(true);
  Credentials LOCAL = new Local();

  /**
   * Returns the bearer token in an Authorization header, or the connection's credentials if there
   * is no such header.
   */
  static Credentials of(Credentials connection, @Nullable String authorization) {
    if (authorization == null) {
      return connection;
    }
    String scheme = "Bearer ";
    return Optional.of(authorization)
        .filter(header -> header.regionMatches(true, 0, scheme, 0, scheme.length()))
        .flatMap(header -> BearerToken.parse(header.substring(scheme.length()).strip()))
        .map(token -> new Token(token.id(), ByteString.copyFrom(token.hash())))
        .orElse(new Token("", ByteString.EMPTY));
  }

  /**
   * No proof of identity.
   *
   * @param encrypted whether the connection uses TLS
   */
  record Anonymous(boolean encrypted) implements Credentials {}

  /**
   * A client certificate that was verified during the handshake.
   *
   * @param user the certificate's common name; empty unless it has exactly one
   */
  record ClientCertificate(String user) implements Credentials {}

  /**
   * A node certificate that was verified during the handshake.
   *
   * @param name the certificate's common name, or its first host if it has none
   */
  record NodeCertificate(String name, X509Certificate certificate) implements Credentials {}

  /**
   * Another node's mirror certificate that was verified during the handshake. It may only read the
   * log, and is neither a member nor a user.
   */
  record MirrorCertificate(String name) implements Credentials {}

  /**
   * A bearer token that has not been verified yet.
   *
   * @param id the token's ID; empty if the token is malformed
   * @param hash the SHA-256 hash of the token
   */
  record Token(String id, ByteString hash) implements Credentials {}

  /** The identity of a client, as asserted by the peer that forwarded its request. */
  record Delegated(DelegatedCaller client) implements Credentials {}

  /** This node itself. */
  record Local() implements Credentials {}
}
