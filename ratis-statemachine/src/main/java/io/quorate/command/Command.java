package io.quorate.command;

import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.Operation;

/**
 * A command in the Raft log. Constructors validate their arguments, so every instance is valid.
 * Clients send {@link ClientOperation}s; all other commands are proposed by the leader.
 */
public sealed interface Command {

  /**
   * A command sent by a client. The constructor validates and normalizes the message, and throws
   * {@link InvalidCommandException} if it can never succeed.
   */
  record ClientOperation(Operation operation) implements Command {
    public ClientOperation {
      operation = OperationValidator.validate(operation);
    }

    /** Creates a command from a request, without the fields that only a newer client knows. */
    public static ClientOperation fromRequest(Operation operation) {
      var command = new ClientOperation(operation);
      return UnknownFields.existIn(command.operation)
          ? new ClientOperation(UnknownFields.discard(command.operation))
          : command;
    }

    @Override
    public int minEntryVersion() {
      return OperationValidator.needsVersion3(operation) ? 3 : minEntryVersion(operation);
    }

    private static int minEntryVersion(Operation operation) {
      return switch (operation.getKindCase()) {
        case PUT,
            DELETE,
            GET,
            GET_RANGE,
            DELETE_RANGE,
            LEASE_GRANT,
            LEASE_KEEP_ALIVE,
            LEASE_REVOKE,
            OPEN_SESSION,
            CLOSE_SESSION,
            RESOLVE,
            COMPACT,
            CREATE_COLLECTION,
            ALTER_COLLECTION,
            DROP_COLLECTION,
            PUT_DOCUMENTS,
            DELETE_DOCUMENTS,
            UPDATE_DOCUMENTS,
            KIND_NOT_SET ->
            1;
        case SET_ALIAS, FENCE_COLLECTION -> 3;
        case TRANSACTION ->
            OperationInfo.steps(operation).stream()
                .mapToInt(step -> minEntryVersion(step))
                .reduce(1, Math::max);
      };
    }
  }

  /**
   * Returns the lowest {@link Entry#version} that may contain this command. A command that a later
   * release adds, or extends with a field, returns the version of that release. The leader then
   * rejects it until all members are upgraded.
   */
  default int minEntryVersion() {
    return 1;
  }

  /**
   * Returns whether the command affects keys, documents, leases or sessions. A witness (a voting
   * member that stores no user data) skips such commands.
   */
  default boolean isDataCommand() {
    return switch (this) {
      case ClientOperation _,
          ExpireLeases _,
          ExpireKeys _,
          ExpireSessions _,
          ExpireIdempotencyKeys _,
          DeleteDropped _,
          MaintainIndexes _,
          DigestMark _ ->
          true;
      case RegisterNode _,
          ForgetNode _,
          RecordElection _,
          Configure _,
          SetReplicas _,
          ChangeAuth _,
          Noop _ ->
          false;
    };
  }

  /**
   * A command that expires the leases whose deadline is at or before the log entry's timestamp. It
   * deletes at most {@code limit} of their keys.
   */
  record ExpireLeases(int limit) implements Command {}

  /** Deletes at most {@code limit} keys whose time to live has passed at the entry's timestamp. */
  record ExpireKeys(int limit) implements Command {}

  record ExpireSessions(int limit) implements Command {}

  /** Discards at most {@code limit} expired idempotency keys and their recorded results. */
  record ExpireIdempotencyKeys(int limit) implements Command {}

  /** Deletes at most {@code limit} documents that belong to dropped collections. */
  record DeleteDropped(int limit) implements Command {}

  /**
   * Continues to build an added index or to delete a dropped one. It processes at most {@code
   * limit} documents or index records.
   */
  record MaintainIndexes(int limit) implements Command {}

  /**
   * Registers the name and addresses of a node.
   *
   * @param id the Raft peer ID
   * @param intendedRole the intended role: "voter", "learner" or "witness" (a voter that stores the
   *     log but no data)
   * @param joining whether the node has been assigned to the cluster but is not yet in the Raft
   *     configuration
   */
  record RegisterNode(
      String id,
      String name,
      String grpc,
      String raft,
      String http,
      String version,
      String intendedRole,
      boolean joining)
      implements Command {}

  /**
   * Deletes the registration of a node.
   *
   * @param removed whether the node was a member; if so, its ID is recorded so that it can never
   *     rejoin
   */
  record ForgetNode(String id, boolean removed) implements Command {}

  /**
   * Records the cause and timing of a leader change, as measured by the new leader. A duration of
   * -1 means not measured. A later record for the same term supersedes this one.
   */
  record RecordElection(
      long wallMs,
      long term,
      String from,
      String to,
      String trigger,
      String cause,
      long detectedMs,
      long electedMs,
      long unavailableMs,
      ElectionDetails details)
      implements Command {}

  /**
   * Makes every node record the digest (hash) of its data at this log index, so that replicas can
   * be compared.
   */
  record DigestMark() implements Command {}

  /**
   * A command that changes the replicated limits of the change log and of client sessions. A value
   * of 0 leaves a setting unchanged.
   *
   * @param disksFull whether most disks are full, which lowers the limits of the change log
   * @param previousValues whether the change log records the previous record of each changed key
   * @param etcdApi whether the cluster serves etcd's API, and must therefore stay in consensus mode
   */
  record Configure(
      long changeLogOperations,
      long changeLogBytes,
      long changeLogAgeMs,
      long sessionTtlMs,
      int sessionMaxResults,
      long sessionMaxBytes,
      boolean disksFull,
      boolean previousValues,
      boolean etcdApi)
      implements Command {
    public Configure(
        long changeLogOperations,
        long changeLogBytes,
        long changeLogAgeMs,
        long sessionTtlMs,
        int sessionMaxResults,
        long sessionMaxBytes) {
      this(
          changeLogOperations,
          changeLogBytes,
          changeLogAgeMs,
          sessionTtlMs,
          sessionMaxResults,
          sessionMaxBytes,
          false,
          false,
          false);
    }

    public Configure withFlags(boolean disksFull, boolean previousValues, boolean etcdApi) {
      return new Configure(
          changeLogOperations,
          changeLogBytes,
          changeLogAgeMs,
          sessionTtlMs,
          sessionMaxResults,
          sessionMaxBytes,
          disksFull,
          previousValues,
          etcdApi);
    }
  }

  /**
   * A command that changes the set of in-sync replicas and how many of them must store each write.
   * It must be the only command in its log entry.
   */
  record SetReplicas(ReplicaSet replicas) implements Command {}

  /** Changes users, roles or tokens, or turns access control on or off. */
  record ChangeAuth(AuthChange change) implements Command {
    public ChangeAuth {
      change = AuthChangeValidator.canonical(change);
    }

    /** Older releases cannot decode a user name with a colon. */
    @Override
    public int minEntryVersion() {
      String user =
          switch (change.getKindCase()) {
            case CREATE_USER -> change.getCreateUser().getName();
            case DELETE_USER -> change.getDeleteUser();
            case GRANT_ROLE -> change.getGrantRole().getUser();
            case REVOKE_ROLE -> change.getRevokeRole().getUser();
            case SET_LIMITS -> change.getSetLimits().getName();
            case CREATE_TOKEN -> change.getCreateToken().getUser();
            default -> "";
          };
      return user.contains(":") ? 3 : 1;
    }

    /** Returns only the kind of the change, because the change may contain a token's hash. */
    @Override
    public String toString() {
      return "ChangeAuth[" + change.getKindCase() + "]";
    }
  }

  record Noop() implements Command {}
}
