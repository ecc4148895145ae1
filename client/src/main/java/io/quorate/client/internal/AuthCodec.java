package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.AuthPolicy;
import io.quorate.client.AuthRole;
import io.quorate.client.AuthUser;
import io.quorate.client.Bytes;
import io.quorate.client.CallerIdentity;
import io.quorate.client.ErrorCode;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.QuorateException;
import io.quorate.client.TokenInfo;
import io.quorate.client.UserLimits;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.WhoAmIReply;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Converts users, roles and tokens to and from their protobuf messages. */
final class AuthCodec {
  private AuthCodec() {}

  static io.quorate.proto.v1.AuthRole role(String name, List<Grant> grants) {
    var role = io.quorate.proto.v1.AuthRole.newBuilder().setName(name);
    for (var grant : grants) {
      var encoded =
          role.addGrantsBuilder()
              .setPermission(io.quorate.proto.v1.Permission.valueOf(grant.permission().name()));
      if (grant instanceof Grant.Keys keys) {
        encoded.setKeyPrefix(ByteString.copyFrom(keys.prefix().toByteArray()));
      } else if (grant instanceof Grant.Collections collections) {
        encoded.setCollection(collections.pattern());
      } else if (grant instanceof Grant.Cluster) {
        encoded.setCluster(true);
      }
    }
    return role.build();
  }

  static CallerIdentity identity(WhoAmIReply reply) {
    return new AdminResults.CallerIdentity(
        reply.getName(),
        reply.getMethod(),
        reply.getRolesList(),
        grants(reply.getGrantsList()),
        reply.getEnforced());
  }

  static AuthPolicy policy(io.quorate.proto.v1.AuthPolicy policy) {
    return new AdminResults.AuthPolicy(
        policy.getEnabled(),
        policy.getUsersList().stream().map(AuthCodec::user).toList(),
        policy.getRolesList().stream()
            .<AuthRole>map(
                role -> new AdminResults.AuthRole(role.getName(), grants(role.getGrantsList())))
            .toList(),
        policy.getTokensList().stream().map(AuthCodec::token).toList());
  }

  static Optional<Instant> expiry(long expiresMs) {
    return expiresMs == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(expiresMs));
  }

  private static AuthUser user(io.quorate.proto.v1.AuthUser user) {
    var limits = user.getLimits();
    return new AdminResults.AuthUser(
        user.getName(),
        user.getRolesList(),
        UserLimits.DEFAULT
            .withRequestsPerSecond(saturated(limits.getRequestsPerSecond()))
            .withMaxStreams(saturated(limits.getMaxStreams())));
  }

  private static int saturated(int unsigned) {
    return unsigned < 0 ? Integer.MAX_VALUE : unsigned;
  }

  private static TokenInfo token(AuthToken token) {
    return new AdminResults.TokenInfo(
        token.getId(),
        token.getUser(),
        Instant.ofEpochMilli(token.getCreatedMs()),
        expiry(token.getExpiresMs()),
        token.getDescription());
  }

  private static List<Grant> grants(List<io.quorate.proto.v1.Grant> grants) {
    return grants.stream().map(AuthCodec::grant).toList();
  }

  private static Grant grant(io.quorate.proto.v1.Grant grant) {
    var permission =
        switch (grant.getPermission()) {
          case READ -> Permission.READ;
          case WRITE -> Permission.WRITE;
          case ADMIN -> Permission.ADMIN;
          case PERMISSION_UNSPECIFIED, UNRECOGNIZED -> throw unknownGrant();
        };
    return switch (grant.getResourceCase()) {
      case KEY_PREFIX -> new Grant.Keys(permission, Bytes.of(grant.getKeyPrefix().toByteArray()));
      case COLLECTION -> new Grant.Collections(permission, grant.getCollection());
      case CLUSTER -> new Grant.Cluster(permission);
      case RESOURCE_NOT_SET -> throw unknownGrant();
    };
  }

  /** Omitting such a grant instead would hide a permission from someone who reviews the roles. */
  private static QuorateException unknownGrant() {
    return ErrorMapper.notApplied(
        ErrorCode.INTERNAL,
        "the cluster has a kind of grant that this client does not know; upgrade the client");
  }
}
