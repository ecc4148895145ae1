package io.quorate.auth;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.command.Results;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RoleBinding;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Computes the policy that results from one validated change. Each instance is used once. */
final class AuthPolicyEditor {
  private final SortedMap<String, AuthUser> users = new TreeMap<>();
  private final SortedMap<String, AuthRole> roles = new TreeMap<>();
  private final SortedMap<String, AuthToken> tokens = new TreeMap<>();
  private boolean enabled;

  /** Signals that the change conflicts with the current policy. */
  static final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ErrorCode reason;

    private Rejection(ErrorCode reason, String message) {
      super(message, null, false, false);
      this.reason = reason;
    }

    OperationResult toResult() {
      return Results.rejected(reason, String.valueOf(getMessage()));
    }
  }

  AuthPolicyEditor(AuthPolicy policy) {
    enabled = policy.getEnabled();
    policy.getUsersList().forEach(user -> users.put(user.getName(), user));
    policy.getRolesList().forEach(role -> roles.put(role.getName(), role));
    policy.getTokensList().forEach(token -> tokens.put(token.getId(), token));
  }

  /**
   * Returns the changed policy.
   *
   * @param wallMs the wall-clock time of the log entry
   * @throws Rejection if the change cannot be applied
   */
  AuthPolicy apply(AuthChange change, long wallMs) {
    switch (change.getKindCase()) {
      case SET_ENABLED -> enabled = change.getSetEnabled();
      case CREATE_USER -> createUser(change.getCreateUser());
      case DELETE_USER -> deleteUser(change.getDeleteUser());
      case GRANT_ROLE -> grantRole(change.getGrantRole());
      case REVOKE_ROLE -> revokeRole(change.getRevokeRole());
      case SET_LIMITS -> setLimits(change.getSetLimits());
      case CREATE_ROLE -> createRole(change.getCreateRole());
      case DELETE_ROLE -> deleteRole(change.getDeleteRole());
      case ADD_GRANTS -> addGrants(change.getAddGrants());
      case REMOVE_GRANTS -> removeGrants(change.getRemoveGrants());
      case CREATE_TOKEN -> createToken(change.getCreateToken(), wallMs);
      case REVOKE_TOKEN -> tokens.remove(find(tokens, "token", change.getRevokeToken()).getId());
      case KIND_NOT_SET -> throw new IllegalArgumentException("the change was not validated");
    }
    AuthPolicy policy =
        AuthPolicy.newBuilder()
            .setEnabled(enabled)
            .addAllUsers(users.values())
            .addAllRoles(roles.values())
            .addAllTokens(tokens.values())
            .build();
    requireAdministrator(policy);
    // The flag is not counted, so that access control can be enabled even if the policy is full.
    int bytes = policy.toBuilder().clearEnabled().build().getSerializedSize();
    checkLimit("the policy", bytes, Limits.AUTH_POLICY_BYTES, "bytes");
    return policy;
  }

  private void createUser(AuthUser user) {
    user.getRolesList().forEach(role -> find(roles, "role", role));
    add(users, "user", user.getName(), user, Limits.USERS);
  }

  private void deleteUser(String name) {
    users.remove(find(users, "user", name).getName());
    tokens.values().removeIf(token -> token.getUser().equals(name));
  }

  private void grantRole(RoleBinding binding) {
    AuthUser user = find(users, "user", binding.getUser());
    var names = new TreeSet<>(user.getRolesList());
    names.add(find(roles, "role", binding.getRole()).getName());
    checkLimit(describe("user", user.getName()), names.size(), Limits.USER_ROLES, "roles");
    users.put(user.getName(), user.toBuilder().clearRoles().addAllRoles(names).build());
  }

  private void revokeRole(RoleBinding binding) {
    AuthUser user = find(users, "user", binding.getUser());
    if (!user.getRolesList().contains(binding.getRole())) {
      throw new Rejection(
          ErrorCode.NOT_FOUND,
          describe("user", user.getName())
              + " does not have the "
              + describe("role", binding.getRole()));
    }
    users.put(user.getName(), withoutRole(user, binding.getRole()));
  }

  private static AuthUser withoutRole(AuthUser user, String role) {
    return user.getRolesList().contains(role)
        ? user.toBuilder()
            .clearRoles()
            .addAllRoles(user.getRolesList().stream().filter(name -> !name.equals(role)).toList())
            .build()
        : user;
  }

  private void setLimits(AuthUser limited) {
    AuthUser user = find(users, "user", limited.getName());
    users.put(user.getName(), limited.toBuilder().addAllRoles(user.getRolesList()).build());
  }

  private void createRole(AuthRole role) {
    add(roles, "role", role.getName(), role, Limits.ROLES);
  }

  private void deleteRole(String name) {
    roles.remove(editableRole(name).getName());
    users.replaceAll((_, user) -> withoutRole(user, name));
  }

  private void addGrants(AuthRole added) {
    AuthRole role = editableRole(added.getName());
    var grants = new LinkedHashSet<>(role.getGrantsList());
    grants.addAll(added.getGrantsList());
    checkLimit(describe("role", role.getName()), grants.size(), Limits.ROLE_GRANTS, "grants");
    roles.put(role.getName(), role.toBuilder().clearGrants().addAllGrants(grants).build());
  }

  private void removeGrants(AuthRole removed) {
    AuthRole role = editableRole(removed.getName());
    var grants = new LinkedHashSet<>(role.getGrantsList());
    for (Grant grant : removed.getGrantsList()) {
      if (!grants.remove(grant)) {
        throw new Rejection(
            ErrorCode.NOT_FOUND,
            describe("role", role.getName())
                + " does not have the grant "
                + describe(grant)
                + "; revoke each grant exactly as `quorate auth role list` shows it");
      }
    }
    roles.put(role.getName(), role.toBuilder().clearGrants().addAllGrants(grants).build());
  }

  private AuthRole editableRole(String name) {
    if (name.equals(AuthTable.ADMIN)) {
      throw new Rejection(
          ErrorCode.REFUSED,
          describe("role", name) + " is built in and cannot be changed or deleted");
    }
    return find(roles, "role", name);
  }

  private void createToken(AuthToken token, long wallMs) {
    find(users, "user", token.getUser());
    if (token.getExpiresMs() != 0 && token.getExpiresMs() <= wallMs) {
      throw new Rejection(
          ErrorCode.INVALID_ARGUMENT,
          "the token's expiry time is in the past: it is "
              + token.getExpiresMs()
              + " ms since 1970, and the leader's clock reads "
              + wallMs);
    }
    add(
        tokens,
        "token",
        token.getId(),
        token.toBuilder().setCreatedMs(wallMs).build(),
        Limits.TOKENS);
  }

  /**
   * Rejects a policy without an administrator. This also applies while the policy is disabled,
   * because a node with {@code auth.required} enforces it regardless.
   */
  private static void requireAdministrator(AuthPolicy policy) {
    if (AuthTable.administrators(policy).findAny().isEmpty()) {
      throw new Rejection(
          ErrorCode.REFUSED,
          "this change would remove the last administrator; grant the role \"admin\" to another"
              + " user first");
    }
  }

  @CanIgnoreReturnValue
  private static <T> T find(Map<String, T> items, String kind, String name) {
    T item = items.get(name);
    if (item == null) {
      throw new Rejection(ErrorCode.NOT_FOUND, describe(kind, name) + " does not exist");
    }
    return item;
  }

  private static <T> void add(Map<String, T> items, String kind, String name, T item, int limit) {
    if (items.putIfAbsent(name, item) != null) {
      throw new Rejection(ErrorCode.ALREADY_EXISTS, describe(kind, name) + " already exists");
    }
    checkLimit("the cluster", items.size(), limit, kind + "s");
  }

  private static void checkLimit(String subject, int count, int limit, String unit) {
    if (count > limit) {
      throw new Rejection(
          ErrorCode.REFUSED,
          subject
              + " would have "
              + count
              + " "
              + unit
              + ", but at most "
              + limit
              + " are allowed");
    }
  }

  private static String describe(String kind, String name) {
    return kind + " \"" + name + "\"";
  }

  private static String describe(Grant grant) {
    String resource =
        switch (grant.getResourceCase()) {
          case KEY_PREFIX ->
              grant.getKeyPrefix().isEmpty()
                  ? "all keys"
                  : describe("key prefix", Bytes.copyOf(grant.getKeyPrefix()).toString());
          case COLLECTION -> describe("collection", grant.getCollection());
          case CLUSTER, RESOURCE_NOT_SET -> "the cluster";
        };
    return grant.getPermission().name().toLowerCase(Locale.ROOT) + " on " + resource;
  }
}
