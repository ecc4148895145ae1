package io.quorate.command;

import io.quorate.proto.v1.Operation;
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
 */
public record ProposedCommand(
    long sessionId, long sequence, long acknowledged, Command command, @Nullable Operation wire) {
  public ProposedCommand {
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
    this(sessionId, sequence, acknowledged, command, null);
  }

  public static ProposedCommand of(Command command) {
    return new ProposedCommand(0, 0, 0, command);
  }
}
