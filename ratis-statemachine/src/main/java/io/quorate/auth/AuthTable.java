package io.quorate.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Permission;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the access control policy and caches it between log entries. If a batch fails to be
 * written, replace this instance with a new one. Used only by the apply thread.
 */
public final class AuthTable {
  /** The name of the built-in role, and of the initial user who has that role. */
  public static final String ADMIN = "admin";

  private static final Grant CLUSTER_ADMIN =
      Grant.newBuilder().setPermission(Permission.ADMIN).setCluster(true).build();

  /** The policy of a cluster in which it has never been changed. */
  public static final AuthPolicy INITIAL_POLICY =
      AuthPolicy.newBuilder()
          .addRoles(AuthRole.newBuilder().setName(ADMIN).addGrants(CLUSTER_ADMIN))
          .addUsers(AuthUser.newBuilder().setName(ADMIN).addRoles(ADMIN))
          .build();

  private AuthPolicy policy;

  public AuthTable(StateReader state) {
    Bytes stored = state.get(ColumnFamily.LEASE, Keyspace.AUTH_POLICY_KEY);
    try {
      policy = stored == null ? INITIAL_POLICY : AuthPolicy.parseFrom(stored.array());
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptStateException("cannot decode the access control policy: " + e.getMessage());
    }
  }

  /** Returns whether the user exists and has the admin permission on the cluster. */
  public static boolean isAdministrator(AuthPolicy policy, String user) {
    return administrators(policy).anyMatch(user::equals);
  }

  static Stream<String> administrators(AuthPolicy policy) {
    Set<String> adminRoles =
        policy.getRolesList().stream()
            .filter(role -> role.getGrantsList().contains(CLUSTER_ADMIN))
            .map(AuthRole::getName)
            .collect(Collectors.toSet());
    return policy.getUsersList().stream()
        .filter(user -> user.getRolesList().stream().anyMatch(adminRoles::contains))
        .map(AuthUser::getName);
  }

  /** Returns the policy, including token hashes. The instance changes only with the policy. */
  public AuthPolicy policy() {
    return policy;
  }

  /** Applies a change completely, or rejects it without any effect. */
  public OperationResult change(Command.ChangeAuth command, Requester requester, Batch batch) {
    // Even a rejected change may examine the whole policy.
    batch.budget().read(policy.getSerializedSize());
    AuthPolicy next;
    try {
      next = new AuthPolicyEditor(policy).apply(command.change(), batch.wallMs());
    } catch (AuthPolicyEditor.Rejection e) {
      return e.toResult();
    }
    // The cluster does not know which certificates exist, so the requester is the only
    // administrator who is known to have working credentials.
    if (isAdministrator(policy, requester.user()) && !isAdministrator(next, requester.user())) {
      return Results.rejected(
          ErrorCode.REFUSED,
          "this change would remove your own admin permission; make it as another administrator,"
              + " which verifies that one can still authenticate");
    }
    if (!next.equals(policy)) {
      batch.put(ColumnFamily.LEASE, Keyspace.AUTH_POLICY_KEY, Bytes.wrap(next.toByteArray()));
      policy = next;
    }
    return Results.DONE;
  }
}
