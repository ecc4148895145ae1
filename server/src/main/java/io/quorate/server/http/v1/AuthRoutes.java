package io.quorate.server.http.v1;

import static io.quorate.server.admin.AdminCallTable.CHANGE_POLICY;
import static io.quorate.server.admin.AdminCallTable.GET_POLICY;
import static io.quorate.server.admin.AdminCallTable.WHO_AM_I;
import static io.quorate.server.http.route.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.GetPolicyRequest;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.RoleBinding;
import io.quorate.proto.v1.UserLimits;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.server.api.InRange;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.NoParameters;
import io.quorate.tls.BearerToken;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints under {@code /v1/auth}, which manage users, roles and tokens. */
public record AuthRoutes(AdminRequestExecutor admin) {
  private static final String USER = "/v1/auth/users/{user}";
  private static final String ROLE = "/v1/auth/roles/{role}";
  private static final long MAX_TOKEN_TTL_MS = 36_525 * 86_400_000L;

  public enum Access {
    READ,
    WRITE,
    ADMIN
  }

  /** A permission on exactly one kind of resource. */
  public record RoleGrant(
      Access permission,
      @JsonPropertyDescription("the prefix of the keys; empty means all keys")
          @Nullable String keyPrefix,
      @Nullable String keyPrefixBase64,
      @JsonPropertyDescription("the name of a collection; a trailing * matches any suffix")
          @Nullable String collection,
      @JsonPropertyDescription("true for a permission on the cluster") @Nullable Boolean cluster) {
    static RoleGrant of(Grant grant) {
      return new RoleGrant(
          Access.valueOf(grant.getPermission().name()),
          grant.hasKeyPrefix() ? JsonFields.text(grant.getKeyPrefix()) : null,
          JsonFields.base64(grant.getKeyPrefix()),
          grant.hasCollection() ? grant.getCollection() : null,
          grant.hasCluster() ? true : null);
    }

    Grant toProto() {
      ByteString prefix = JsonFields.optionalBytes("key_prefix", keyPrefix, keyPrefixBase64);
      if (Stream.of(prefix, collection, cluster).filter(Objects::nonNull).count() != 1) {
        throw HttpException.invalid(
            "a grant requires exactly one of \"key_prefix\", \"collection\" and \"cluster\"");
      }
      var grant = Grant.newBuilder().setPermission(Permission.valueOf(permission.name()));
      if (prefix != null) {
        return grant.setKeyPrefix(prefix).build();
      }
      return collection != null
          ? grant.setCollection(collection).build()
          : grant.setCluster(JsonFields.isTrue(cluster)).build();
    }
  }

  public record CallerIdentity(
      @JsonPropertyDescription("the name of the user; absent without credentials")
          @Nullable String name,
      @JsonPropertyDescription("certificate, token, node or none") String method,
      List<String> roles,
      List<RoleGrant> grants,
      @JsonPropertyDescription("whether the node enforces access control") boolean enforced) {
    public static CallerIdentity of(WhoAmIReply reply) {
      return new CallerIdentity(
          JsonFields.emptyToNull(reply.getName()),
          reply.getMethod(),
          reply.getRolesList(),
          reply.getGrantsList().stream().map(RoleGrant::of).toList(),
          reply.getEnforced());
    }
  }

  public record RoleInfo(String name, List<RoleGrant> grants) {
    static RoleInfo of(AuthRole role) {
      return new RoleInfo(
          role.getName(), role.getGrantsList().stream().map(RoleGrant::of).toList());
    }
  }

  public record TokenInfo(
      String id,
      String user,
      String description,
      @JsonPropertyDescription("the creation time in milliseconds since 1970") long createdMs,
      @JsonPropertyDescription("absent if the token never expires") @Nullable Long expiresMs) {
    static TokenInfo of(AuthToken token) {
      return new TokenInfo(
          token.getId(),
          token.getUser(),
          token.getDescription(),
          token.getCreatedMs(),
          token.getExpiresMs() == 0 ? null : token.getExpiresMs());
    }
  }

  public record AccessPolicy(
      boolean enabled, List<AuthUser> users, List<RoleInfo> roles, List<TokenInfo> tokens) {
    public static AccessPolicy of(AuthPolicy policy) {
      return new AccessPolicy(
          policy.getEnabled(),
          policy.getUsersList(),
          policy.getRolesList().stream().map(RoleInfo::of).toList(),
          policy.getTokensList().stream().map(TokenInfo::of).toList());
    }
  }

  record Enable(Boolean enabled) {}

  record NewUser(String name, @Nullable List<String> roles) {}

  record UserName(String user) {}

  record Binding(String user, String role) {
    RoleBinding.Builder toProto() {
      return RoleBinding.newBuilder().setUser(user).setRole(role);
    }
  }

  record SetLimits(
      String user,
      @JsonPropertyDescription("the limit on each node; default: the node's setting")
          @Nullable Integer requestsPerSecond,
      @JsonPropertyDescription("the limit on concurrent calls on each node; default: as above")
          @Nullable Integer maxStreams) {
    AuthUser.Builder toProto() {
      return AuthUser.newBuilder()
          .setName(user)
          .setLimits(
              UserLimits.newBuilder()
                  .setRequestsPerSecond(Objects.requireNonNullElse(requestsPerSecond, 0))
                  .setMaxStreams(Objects.requireNonNullElse(maxStreams, 0)));
    }
  }

  record NewRole(String name, @Nullable List<RoleGrant> grants) {}

  record RoleName(String role) {}

  record Grants(String role, List<RoleGrant> grants) {}

  record NewToken(
      String user,
      @JsonPropertyDescription("the lifetime, at most 100 years; default: the token never expires")
          @InRange(max = MAX_TOKEN_TTL_MS)
          @Nullable Long ttlMs,
      @JsonPropertyDescription("the token's purpose, at most 200 characters")
          @Nullable String description) {}

  record TokenId(String id) {}

  public record IssuedToken(
      String id,
      @JsonPropertyDescription("the bearer token, which cannot be retrieved again") String secret,
      @JsonPropertyDescription("absent if the token never expires") @Nullable Long expiresMs) {}

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/auth/whoami", "whoAmI", "returns the caller's identity and grants")
            .other(WHO_AM_I.rule(), NoParameters.class, CallerIdentity.class, this::whoAmI),
        Route.v1("GET", "/v1/auth", "getAccessPolicy", "lists all users, roles and tokens")
            .other(GET_POLICY.rule(), NoParameters.class, AccessPolicy.class, this::policy),
        change(
            Route.v1("PATCH", "/v1/auth", "setAccessControl", "turns access control on or off"),
            Enable.class,
            (request, change) -> change.setSetEnabled(request.enabled)),
        change(
            Route.v1("POST", "/v1/auth/users", "createUser", "creates a user").withStatuses(201),
            NewUser.class,
            (request, change) ->
                change.setCreateUser(
                    AuthUser.newBuilder()
                        .setName(request.name)
                        .addAllRoles(orEmpty(request.roles)))),
        change(
            Route.v1("DELETE", USER, "deleteUser", "deletes a user and revokes the user's tokens"),
            UserName.class,
            (request, change) -> change.setDeleteUser(request.user)),
        change(
            Route.v1("PUT", USER + "/roles/{role}", "grantRole", "gives a role to a user"),
            Binding.class,
            (request, change) -> change.setGrantRole(request.toProto())),
        change(
            Route.v1("DELETE", USER + "/roles/{role}", "revokeRole", "takes a role from a user"),
            Binding.class,
            (request, change) -> change.setRevokeRole(request.toProto())),
        change(
            Route.v1("PUT", USER + "/limits", "setUserLimits", "replaces a user's limits"),
            SetLimits.class,
            (request, change) -> change.setSetLimits(request.toProto())),
        change(
            Route.v1("POST", "/v1/auth/roles", "createRole", "creates a role").withStatuses(201),
            NewRole.class,
            (request, change) -> change.setCreateRole(role(request.name, orEmpty(request.grants)))),
        change(
            Route.v1("DELETE", ROLE, "deleteRole", "deletes a role and takes it from all users"),
            RoleName.class,
            (request, change) -> change.setDeleteRole(request.role)),
        change(
            Route.v1("POST", ROLE + "/add-grants", "addGrants", "adds grants to a role"),
            Grants.class,
            (request, change) -> change.setAddGrants(role(request.role, request.grants))),
        change(
            Route.v1("POST", ROLE + "/remove-grants", "removeGrants", "removes grants from a role"),
            Grants.class,
            (request, change) -> change.setRemoveGrants(role(request.role, request.grants))),
        Route.v1("POST", "/v1/auth/tokens", "createToken", "creates a bearer token for a user")
            .withStatuses(201)
            .other(CHANGE_POLICY.rule(), NewToken.class, IssuedToken.class, this::createToken),
        change(
            Route.v1("DELETE", "/v1/auth/tokens/{id}", "revokeToken", "revokes a token"),
            TokenId.class,
            (request, change) -> change.setRevokeToken(request.id)));
  }

  private <Q> Route<Q, ChangePolicyReply> change(
      Route.Builder route,
      Class<Q> type,
      BiFunction<Q, AuthChange.Builder, AuthChange.Builder> describe) {
    return route.other(
        CHANGE_POLICY.rule(),
        type,
        ChangePolicyReply.class,
        (request, call) -> apply(describe.apply(request, AuthChange.newBuilder()), call));
  }

  private CompletableFuture<ChangePolicyReply> apply(AuthChange.Builder change, ApiCall call) {
    return admin.call(
        CHANGE_POLICY, ChangePolicyRequest.newBuilder().setChange(change).build(), call);
  }

  private static AuthRole.Builder role(String name, List<RoleGrant> grants) {
    return AuthRole.newBuilder()
        .setName(name)
        .addAllGrants(grants.stream().map(RoleGrant::toProto).toList());
  }

  private CompletableFuture<CallerIdentity> whoAmI(NoParameters request, ApiCall call) {
    return admin
        .call(WHO_AM_I, WhoAmIRequest.getDefaultInstance(), call)
        .thenApply(CallerIdentity::of);
  }

  private CompletableFuture<AccessPolicy> policy(NoParameters request, ApiCall call) {
    return admin
        .call(GET_POLICY, GetPolicyRequest.getDefaultInstance(), call)
        .thenApply(AccessPolicy::of);
  }

  /** Generates a token on this node. Only its hash is replicated. */
  private CompletableFuture<IssuedToken> createToken(NewToken request, ApiCall call) {
    Long expiresMs = request.ttlMs == null ? null : System.currentTimeMillis() + request.ttlMs;
    BearerToken token = BearerToken.generate();
    var stored =
        AuthToken.newBuilder()
            .setId(token.id())
            .setUser(request.user)
            .setHash(ByteString.copyFrom(token.hash()))
            .setExpiresMs(expiresMs == null ? 0 : expiresMs)
            .setDescription(orEmpty(request.description));
    call.setResponseHeader("Cache-Control", "no-store");
    return apply(AuthChange.newBuilder().setCreateToken(stored), call)
        .thenApply(_ -> new IssuedToken(token.id(), token.secretText(), expiresMs));
  }
}
