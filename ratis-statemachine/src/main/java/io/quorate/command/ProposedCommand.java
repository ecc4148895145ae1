package io.quorate.command;

import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.RequestId;
import org.jspecify.annotations.Nullable;

/**
 * A command together with the session ID and sequence number that are used to deduplicate it.
 *
 * @param sessionId the session ID, or 0 if the command has no session
 * @param sequence the sequence number within the session, starting at 1; 0 if the command has no
 *     session
 * @param acknowledged the sequence number up to which the client has received all results
 * @param requester the user on whose behalf the command is applied
 * @param idempotencyKey the key that deduplicates a command without a session, or null
 */
public record ProposedCommand(
    long sessionId,
    long sequence,
    long acknowledged,
    Command command,
    Requester requester,
    @Nullable IdempotencyKey idempotencyKey) {
  public ProposedCommand {
    if (idempotencyKey != null && sessionId != 0) {
      throw new InvalidCommandException(
          "a write cannot have both a session and an idempotency key");
    }
    if (idempotencyKey != null
        && command instanceof ClientOperation(Operation operation)
        && operation.getResolve().getSessionId() != 0) {
      throw new InvalidCommandException(
          "a request to resolve a write of a session cannot have an idempotency key");
    }
    if (sessionId < 0 || sequence < 0 || acknowledged < 0 || (sessionId == 0) != (sequence == 0)) {
      throw new InvalidCommandException(
          "session ID and sequence must both be positive or both be 0, and the acknowledged"
              + " sequence must not be negative; found "
              + sessionId
              + "/"
              + sequence);
    }
    if (sequence > 0 && acknowledged >= sequence) {
      throw new InvalidCommandException(
          "sequence " + sequence + " is already marked as acknowledged up to " + acknowledged);
    }
  }

  public ProposedCommand(long sessionId, long sequence, long acknowledged, Command command) {
    this(sessionId, sequence, acknowledged, command, Requester.NONE, null);
  }

  public static ProposedCommand of(Command command) {
    return new ProposedCommand(0, 0, 0, command);
  }

  /** Returns this command with an idempotency key. Call this method before {@link #by}. */
  public ProposedCommand with(IdempotencyKey key) {
    return new ProposedCommand(sessionId, sequence, acknowledged, command, requester, key);
  }

  /** Returns the identity that all retries of this command share, or null if it has none. */
  public @Nullable RequestId requestId() {
    if (idempotencyKey != null) {
      return RequestId.newBuilder()
          .setUser(requester.user())
          .setIdempotencyKey(idempotencyKey.key())
          .build();
    }
    return sessionId == 0
        ? null
        : RequestId.newBuilder().setSessionId(sessionId).setSequence(sequence).build();
  }

  /** Returns a copy that has another command, and is deduplicated in the same way. */
  public ProposedCommand withCommand(Command other) {
    return new ProposedCommand(sessionId, sequence, acknowledged, other, requester, idempotencyKey);
  }

  /**
   * Returns this command on behalf of a user. The user is omitted from an unrestricted operation on
   * keys without a lease. It cannot affect the result there, and the log entry is smaller without
   * it.
   */
  public ProposedCommand by(Requester user) {
    return user.restricted() || idempotencyKey != null || !usesOnlyKeys()
        ? new ProposedCommand(sessionId, sequence, acknowledged, command, user, idempotencyKey)
        : this;
  }

  private boolean usesOnlyKeys() {
    if (!(command instanceof ClientOperation(Operation operation))) {
      return false;
    }
    OperationInfo info = OperationInfo.of(operation);
    return info.scope() == OperationInfo.Scope.KEYS && !info.usesLease();
  }

  /** Returns the client's operation, or an empty message if the leader proposed this command. */
  public Operation operation() {
    return command instanceof ClientOperation(Operation operation)
        ? operation
        : Operation.getDefaultInstance();
  }

  /**
   * Returns whether this is a put that succeeds regardless of the stored keys, leases and
   * idempotency keys, and that does not return the previous value.
   */
  public boolean isPlainPut() {
    Put put = operation().getPut();
    return operation().hasPut()
        && PreconditionCheck.isNone(put.getPrecondition())
        && put.getLeaseId() == 0
        && !put.getKeepValue()
        && !put.getKeepLease()
        && !put.getReturnPrevious()
        && idempotencyKey == null;
  }
}
