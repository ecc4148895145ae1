package io.quorate.command;

import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.RequestId;
import org.jspecify.annotations.Nullable;

/**
 * A command together with the session ID and sequence number that are used to deduplicate it.
 *
 * @param sessionId the session ID, or 0 if the command has no session
 * @param sequence the sequence number within the session, starting at 1; 0 if the command has no
 *     session
 * @param acknowledged the sequence number up to which the client has received all results
 * @param wire the command exactly as {@link OperationCodec#encode} would encode it, or null if it
 *     has yet to be encoded
 * @param requester the user on whose behalf the command is applied
 * @param idempotencyKey the key that deduplicates a command without a session, or null
 */
public record ProposedCommand(
    long sessionId,
    long sequence,
    long acknowledged,
    Command command,
    @Nullable Operation wire,
    Requester requester,
    @Nullable IdempotencyKey idempotencyKey) {
  public ProposedCommand {
    if (idempotencyKey != null && sessionId != 0) {
      throw new InvalidCommandException(
          "a write cannot have both a session and an idempotency key");
    }
    if (idempotencyKey != null
        && command instanceof SessionOperation.Resolve resolve
        && resolve.sessionId() != 0) {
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

  public ProposedCommand(
      long sessionId, long sequence, long acknowledged, Command command, @Nullable Operation wire) {
    this(sessionId, sequence, acknowledged, command, wire, Requester.NONE, null);
  }

  public ProposedCommand(long sessionId, long sequence, long acknowledged, Command command) {
    this(sessionId, sequence, acknowledged, command, null);
  }

  public static ProposedCommand of(Command command) {
    return new ProposedCommand(0, 0, 0, command);
  }

  /** Returns this command with an idempotency key. Call this method before {@link #by}. */
  public ProposedCommand with(IdempotencyKey key) {
    return new ProposedCommand(sessionId, sequence, acknowledged, command, wire, requester, key);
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
    return new ProposedCommand(
        sessionId, sequence, acknowledged, other, null, requester, idempotencyKey);
  }

  /**
   * Returns this command on behalf of a user. The user is omitted if it cannot affect the result,
   * which keeps the log entries of unrestricted writes small.
   */
  public ProposedCommand by(Requester user) {
    boolean affectsResult =
        user.restricted()
            || idempotencyKey != null
            || command instanceof SessionOperation.Open
            || command instanceof LeaseOperation.Grant
            || (command instanceof KvOperation.Put put && put.leaseId() != 0)
            || command instanceof KvOperation.Transaction
            || command instanceof Command.ChangeAuth;
    return affectsResult
        ? new ProposedCommand(
            sessionId, sequence, acknowledged, command, wire, user, idempotencyKey)
        : this;
  }
}
