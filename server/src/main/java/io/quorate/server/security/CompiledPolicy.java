package io.quorate.server.security;

import io.quorate.command.Limits;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** One version of the policy, indexed so that authentication is a hash lookup. Immutable. */
final class CompiledPolicy {
  private static final String UNKNOWN_TOKEN = "the token is not valid or has been revoked";

  @SuppressWarnings("ArrayRecordComponent") // Tokens are never compared with equals().
  private record Token(byte[] hash, long expiresMs, Identity identity) {}

  final AuthPolicy source;
  final boolean enforced;

  /**
   * Identifies this policy in open calls, which must not keep it on the heap once it is replaced.
   */
  final Object version = new Object();

  private final InstantSource clock;
  private final Map<String, Permissions.Role> roles = new HashMap<>();
  private final Map<String, Identity> users = new HashMap<>();
  private final Map<String, Token> tokens = new HashMap<>();

  CompiledPolicy(AuthPolicy source, boolean required, InstantSource clock) {
    this.source = source;
    this.enforced = required || source.getEnabled();
    this.clock = clock;
    source.getRolesList().forEach(role -> roles.put(role.getName(), new Permissions.Role(role)));
    for (AuthUser user : source.getUsersList()) {
      Permissions permissions = enforced ? granted(user) : Permissions.ALL;
      var principal = new Principal(user.getName(), "", "", !permissions.isAdmin());
      users.put(user.getName(), new Identity(principal, user, permissions));
    }
    for (AuthToken token : source.getTokensList()) {
      Identity owner = users.get(token.getUser());
      if (owner != null) {
        var principal =
            new Principal(token.getUser(), token.getId(), "", owner.principal().restricted());
        tokens.put(
            token.getId(),
            new Token(
                token.getHash().toByteArray(),
                token.getExpiresMs(),
                new Identity(principal, owner.user(), owner.permissions())));
      }
    }
  }

  /** Returns the permissions of a user's roles, whether or not they are enforced. */
  Permissions granted(AuthUser user) {
    List<Permissions.Role> held =
        user.getRolesList().stream().map(roles::get).filter(Objects::nonNull).toList();
    return new Permissions(held);
  }

  /** Returns a stored user, or the default instance if there is none. */
  AuthUser user(String name) {
    return users.getOrDefault(name, Identity.UNIDENTIFIED).user();
  }

  boolean hasUser(String name) {
    return users.containsKey(name);
  }

  /**
   * Verifies credentials. While access control is off, invalid credentials count as none, so that
   * clients can be given their credentials before those exist in the policy.
   *
   * @throws RequestException with the code UNAUTHENTICATED
   */
  Identity authenticate(Credentials credentials) {
    return switch (credentials) {
      case Credentials.Anonymous(boolean encrypted) when !encrypted ->
          reject(
              "this cluster requires authentication, but the connection is plaintext; connect with"
                  + " TLS, and set tls.cert_path if this node has no certificate");
      case Credentials.Anonymous _ -> anonymous();
      case Credentials.Token presented when presented.id().isEmpty() ->
          reject("the Authorization header is malformed; expected \"Bearer qt_ID_SECRET\"");
      case Credentials.Token presented -> {
        Token token = tokens.get(presented.id());
        yield token != null && MessageDigest.isEqual(token.hash, presented.hash().toByteArray())
            ? unlessExpired(token)
            : reject(UNKNOWN_TOKEN);
      }
      case Credentials.ClientCertificate(String user) -> certificate(user);
      case Credentials.NodeCertificate node -> Identity.ofNode(node.name());
      case Credentials.MirrorCertificate(String name) ->
          reject(
              "the certificate of "
                  + name
                  + " is a mirror certificate, which does not identify a user; present a client"
                  + " certificate or a token");
      case Credentials.Delegated(DelegatedCaller client) -> delegated(client);
      case Credentials.Local _ -> Identity.UNIDENTIFIED;
    };
  }

  private Identity delegated(DelegatedCaller client) {
    if (!client.getNode().isEmpty()) {
      return Identity.ofNode(client.getNode());
    }
    if (client.getUser().isEmpty()) {
      return anonymous();
    }
    if (client.getTokenId().isEmpty()) {
      return certificate(client.getUser());
    }
    // The forwarding node has verified the secret, but may not have applied a revocation yet.
    Token token = tokens.get(client.getTokenId());
    return token != null && token.identity.principal().user().equals(client.getUser())
        ? unlessExpired(token)
        : reject(UNKNOWN_TOKEN);
  }

  private Identity certificate(String name) {
    Identity user = users.get(name);
    if (user != null) {
      return user;
    }
    if (name.isEmpty()) {
      return reject(
          "the client certificate does not name a user; its subject must have exactly one common"
              + " name (CN)");
    }
    if (!enforced && Limits.USER_NAME.matcher(name).matches()) {
      // The caller keeps its sessions and leases if the user is created later.
      return Identity.unrestricted(new Principal(name, "", "", false));
    }
    return reject(
        "the client certificate names user \""
            + name
            + "\", which does not exist or has been deleted; creating that user would make all"
            + " certificates with this name valid, including those of a deleted user");
  }

  private Identity unlessExpired(Token token) {
    return token.expiresMs == 0 || Long.compareUnsigned(clock.millis(), token.expiresMs) < 0
        ? token.identity
        : reject("the token expired at " + Instant.ofEpochMilli(token.expiresMs));
  }

  private Identity anonymous() {
    return reject("this cluster requires authentication; present a client certificate or a token");
  }

  private Identity reject(String reason) {
    if (enforced) {
      throw RequestException.unauthenticated(reason);
    }
    return Identity.UNIDENTIFIED;
  }
}
