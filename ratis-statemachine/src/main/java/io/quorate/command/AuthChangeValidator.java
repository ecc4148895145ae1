package io.quorate.command;

import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.RoleBinding;
import io.quorate.proto.v1.UserLimits;
import java.util.regex.Pattern;

/**
 * Validates a change to the access control policy, and rebuilds it without duplicates and unknown
 * protobuf fields, so that all nodes store the same bytes. Messages never repeat an invalid value,
 * because it may be a secret that was entered in the wrong place.
 */
final class AuthChangeValidator {
  private static final Pattern COLLECTIONS =
      Pattern.compile("[A-Za-z0-9_.-]{1,128}|[A-Za-z0-9_.-]{0,128}\\*");
  private static final Pattern TOKEN_ID = Pattern.compile("[0-9a-f]{16}");
  private static final int HASH_BYTES = 32;
  private static final int DESCRIPTION_CHARS = 200;

  private AuthChangeValidator() {}

  static AuthChange canonical(AuthChange change) {
    var result = AuthChange.newBuilder();
    switch (change.getKindCase()) {
      case SET_ENABLED -> result.setSetEnabled(change.getSetEnabled());
      case CREATE_USER -> result.setCreateUser(user(change.getCreateUser()));
      case DELETE_USER -> result.setDeleteUser(userName(change.getDeleteUser()));
      case GRANT_ROLE -> result.setGrantRole(binding(change.getGrantRole()));
      case REVOKE_ROLE -> result.setRevokeRole(binding(change.getRevokeRole()));
      case SET_LIMITS ->
          result.setSetLimits(user(change.getSetLimits().toBuilder().clearRoles().build()));
      case CREATE_ROLE -> result.setCreateRole(role(change.getCreateRole()));
      case DELETE_ROLE -> result.setDeleteRole(roleName(change.getDeleteRole()));
      case ADD_GRANTS -> result.setAddGrants(roleWithGrants(change.getAddGrants()));
      case REMOVE_GRANTS -> result.setRemoveGrants(roleWithGrants(change.getRemoveGrants()));
      case CREATE_TOKEN -> result.setCreateToken(token(change.getCreateToken()));
      case REVOKE_TOKEN -> result.setRevokeToken(tokenId(change.getRevokeToken()));
      case KIND_NOT_SET ->
          throw new InvalidCommandException(
              "the policy change is empty or has a type that this version does not support");
    }
    AuthChange canonical = result.build();
    require(
        canonical.getSerializedSize() <= Limits.AUTH_CHANGE_BYTES,
        "the policy change has %s bytes, but at most %s are allowed"
            .formatted(canonical.getSerializedSize(), Limits.AUTH_CHANGE_BYTES));
    return canonical;
  }

  private static String userName(String name) {
    require(
        Limits.USER_NAME.matcher(name).matches(),
        "invalid user name; use 1 to %s letters, digits, '.', '_', '-', '@' or ':', other than \".\" and \"..\", and without the prefix \"node:\" or \"mirror:\""
            .formatted(Limits.AUTH_NAME_CHARS));
    return name;
  }

  private static String roleName(String name) {
    require(
        Limits.USER_NAME.matcher(name).matches() && !name.contains(":"),
        "invalid role name; use 1 to %s letters, digits, '.', '_', '-' or '@', other than \".\" and \"..\""
            .formatted(Limits.AUTH_NAME_CHARS));
    return name;
  }

  private static AuthUser.Builder user(AuthUser user) {
    require(
        user.getRolesCount() <= Limits.USER_ROLES,
        "%s roles were given, but a user may have at most %s"
            .formatted(user.getRolesCount(), Limits.USER_ROLES));
    var result = AuthUser.newBuilder().setName(userName(user.getName()));
    user.getRolesList().stream()
        .map(AuthChangeValidator::roleName)
        .distinct()
        .sorted()
        .forEach(result::addRoles);
    int rate = user.getLimits().getRequestsPerSecond();
    int streams = user.getLimits().getMaxStreams();
    require(rate >= 0 && streams >= 0, "a user's limits must be less than 2^31");
    return rate == 0 && streams == 0
        ? result
        : result.setLimits(
            UserLimits.newBuilder().setRequestsPerSecond(rate).setMaxStreams(streams));
  }

  private static RoleBinding.Builder binding(RoleBinding binding) {
    return RoleBinding.newBuilder()
        .setUser(userName(binding.getUser()))
        .setRole(roleName(binding.getRole()));
  }

  private static AuthRole.Builder roleWithGrants(AuthRole role) {
    require(role.getGrantsCount() > 0, "at least one grant is required");
    return role(role);
  }

  private static AuthRole.Builder role(AuthRole role) {
    require(
        role.getGrantsCount() <= Limits.ROLE_GRANTS,
        "%s grants were given, but a role may have at most %s"
            .formatted(role.getGrantsCount(), Limits.ROLE_GRANTS));
    return AuthRole.newBuilder()
        .setName(roleName(role.getName()))
        .addAllGrants(
            role.getGrantsList().stream().map(AuthChangeValidator::grant).distinct().toList());
  }

  private static Grant grant(Grant grant) {
    Permission permission = grant.getPermission();
    require(
        permission != Permission.PERMISSION_UNSPECIFIED && permission != Permission.UNRECOGNIZED,
        "a grant requires the permission read, write or admin");
    var result = Grant.newBuilder().setPermission(permission);
    switch (grant.getResourceCase()) {
      case KEY_PREFIX -> {
        require(
            grant.getKeyPrefix().size() <= Limits.GRANT_PREFIX_BYTES,
            "a key prefix may have at most " + Limits.GRANT_PREFIX_BYTES + " bytes");
        result.setKeyPrefix(grant.getKeyPrefix());
      }
      case COLLECTION -> {
        require(
            COLLECTIONS.matcher(grant.getCollection()).matches(),
            "invalid collection in a grant; use up to 128 letters, digits, '_', '-' or '.',"
                + " optionally followed by '*'");
        result.setCollection(grant.getCollection());
      }
      case CLUSTER -> {
        require(grant.getCluster(), "the field cluster of a grant must be true if it is set");
        require(
            permission != Permission.WRITE,
            "the write permission is not valid on the cluster; use read or admin");
        result.setCluster(true);
      }
      case RESOURCE_NOT_SET ->
          throw new InvalidCommandException(
              "a grant requires a key prefix, a collection or the cluster");
    }
    return result.build();
  }

  private static AuthToken.Builder token(AuthToken token) {
    require(
        token.getHash().size() == HASH_BYTES, "a token's hash must have " + HASH_BYTES + " bytes");
    require(token.getExpiresMs() >= 0, "a token's expiry time must be less than 2^63");
    String description = token.getDescription();
    require(
        description.length() <= DESCRIPTION_CHARS
            && description.chars().noneMatch(Character::isISOControl),
        "a token's description may have at most %s characters, and no control characters"
            .formatted(DESCRIPTION_CHARS));
    return AuthToken.newBuilder()
        .setId(tokenId(token.getId()))
        .setUser(userName(token.getUser()))
        .setHash(token.getHash())
        .setExpiresMs(token.getExpiresMs())
        .setDescription(description);
  }

  private static String tokenId(String id) {
    require(
        TOKEN_ID.matcher(id).matches(),
        "invalid token ID; use the 16 hexadecimal digits that `quorate auth token list` shows");
    return id;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new InvalidCommandException(message);
    }
  }
}
