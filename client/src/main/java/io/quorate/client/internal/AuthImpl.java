package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.Auth;
import io.quorate.client.AuthPolicy;
import io.quorate.client.CallerIdentity;
import io.quorate.client.Grant;
import io.quorate.client.IssuedToken;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.UserLimits;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.GetPolicyRequest;
import io.quorate.proto.v1.RoleBinding;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.tls.BearerToken;
import java.time.Duration;
import java.util.List;

/** Implements {@link Auth} with blocking calls to the gRPC Auth service. Thread-safe. */
record AuthImpl(UnaryRpcClient unary, Duration timeout) implements Auth {
  private static final Duration MAX_TOKEN_TTL = Duration.ofDays(36_525);

  @Override
  public CallerIdentity whoAmI() {
    return AuthCodec.identity(
        unary.query(AuthGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance(), timeout));
  }

  @Override
  public AuthPolicy policy() {
    var request = GetPolicyRequest.getDefaultInstance();
    return AuthCodec.policy(unary.query(AuthGrpc.getGetPolicyMethod(), request, timeout));
  }

  @Override
  public void enable() {
    change(AuthChange.newBuilder().setSetEnabled(true));
  }

  @Override
  public void disable() {
    change(AuthChange.newBuilder().setSetEnabled(false));
  }

  @Override
  public void createUser(String user, List<String> roles) {
    change(
        AuthChange.newBuilder()
            .setCreateUser(AuthUser.newBuilder().setName(user).addAllRoles(roles)));
  }

  @Override
  public void deleteUser(String user) {
    change(AuthChange.newBuilder().setDeleteUser(user));
  }

  @Override
  public void grantRole(String user, String role) {
    change(
        AuthChange.newBuilder().setGrantRole(RoleBinding.newBuilder().setUser(user).setRole(role)));
  }

  @Override
  public void revokeRole(String user, String role) {
    change(
        AuthChange.newBuilder()
            .setRevokeRole(RoleBinding.newBuilder().setUser(user).setRole(role)));
  }

  @Override
  public void setLimits(String user, UserLimits limits) {
    change(
        AuthChange.newBuilder()
            .setSetLimits(
                AuthUser.newBuilder()
                    .setName(user)
                    .setLimits((io.quorate.proto.v1.UserLimits) limits.content)));
  }

  @Override
  public void createRole(String role, List<Grant> grants) {
    change(AuthChange.newBuilder().setCreateRole(AuthCodec.role(role, grants)));
  }

  @Override
  public void deleteRole(String role) {
    change(AuthChange.newBuilder().setDeleteRole(role));
  }

  @Override
  public void addGrants(String role, List<Grant> grants) {
    change(AuthChange.newBuilder().setAddGrants(AuthCodec.role(role, grants)));
  }

  @Override
  public void removeGrants(String role, List<Grant> grants) {
    change(AuthChange.newBuilder().setRemoveGrants(AuthCodec.role(role, grants)));
  }

  @Override
  public IssuedToken createToken(String user, String description) {
    return issue(user, 0, description);
  }

  @Override
  public IssuedToken createToken(String user, Duration ttl, String description) {
    Ranges.between("ttl", ttl, Ranges.MILLISECOND, MAX_TOKEN_TTL);
    return issue(user, System.currentTimeMillis() + Ranges.roundUp(ttl), description);
  }

  private IssuedToken issue(String user, long expiresMs, String description) {
    var token = BearerToken.generate();
    var stored =
        AuthToken.newBuilder()
            .setId(token.id())
            .setUser(user)
            .setHash(ByteString.copyFrom(token.hash()))
            .setExpiresMs(expiresMs)
            .setDescription(description);
    change(
        AuthChange.newBuilder().setCreateToken(stored),
        "if token " + token.id() + " is listed, revoke it, because its secret is lost");
    return new AdminResults.IssuedToken(
        token.id(), token.secretText(), AuthCodec.expiry(expiresMs));
  }

  @Override
  public void revokeToken(String id) {
    // The value is neither sent nor quoted, because it may be a whole token passed by mistake.
    if (!id.matches("[0-9a-f]{16}")) {
      throw new IllegalArgumentException(
          "a token ID must be 16 hexadecimal digits, the ID in qt_ID_SECRET");
    }
    change(AuthChange.newBuilder().setRevokeToken(id));
  }

  private void change(AuthChange.Builder change) {
    change(change, "check the users, roles and tokens to find out");
  }

  /**
   * Sends a change. It is never repeated after an attempt that may have been applied, because the
   * repetition could fail with "already exists" or undo another administrator's later change.
   */
  private void change(AuthChange.Builder change, String adviceIfUnknown) {
    var request = ChangePolicyRequest.newBuilder().setChange(change).build();
    try {
      var unused = unary.send(AuthGrpc.getChangePolicyMethod(), request, timeout);
    } catch (QuorateException e) {
      if (e.outcome() != Outcome.UNKNOWN) {
        throw e;
      }
      throw ErrorMapper.exception(
          new Results.ErrorDetails(
              e.code(),
              e.outcome(),
              e.details().message().replace(UnaryRpcClient.CHECK_STATUS, adviceIfUnknown),
              e.retryable(),
              e.retryAfter(),
              e.node(),
              e.attempts(),
              e.operationId(),
              e.getCause()));
    }
  }
}
