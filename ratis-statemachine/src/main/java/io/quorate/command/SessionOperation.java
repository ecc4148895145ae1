package io.quorate.command;

/** A client operation on sessions. */
public sealed interface SessionOperation extends Command.Operation {
  /**
   * Opens a session. The session ID is derived from the command's log position if {@code sessionId}
   * is 0 or the entry version is below {@link Entry#EXPLICIT_SESSION_IDS}.
   */
  record Open(String client, long sessionId) implements SessionOperation {
    public Open {
      if (sessionId < 0) {
        throw new InvalidCommandException("session ID must be positive; found " + sessionId);
      }
      if (client.length() > Limits.CLIENT_NAME_BYTES) {
        throw new TooLargeException(
            "client name has "
                + client.length()
                + " characters, but the limit is "
                + Limits.CLIENT_NAME_BYTES);
      }
    }

    public Open(String client) {
      this(client, 0);
    }
  }

  record Close(long sessionId) implements SessionOperation {}

  /**
   * Determines the outcome of an earlier operation. Returns its result if it was applied; otherwise
   * records a tombstone so that it can never be applied.
   */
  record Resolve(long sessionId, long sequence) implements SessionOperation {
    public Resolve {
      if (sessionId <= 0 || sequence <= 0) {
        throw new InvalidCommandException(
            "resolve requires a positive session ID and sequence; found "
                + sessionId
                + "/"
                + sequence);
      }
    }
  }
}
