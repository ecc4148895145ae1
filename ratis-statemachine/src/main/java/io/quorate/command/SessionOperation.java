package io.quorate.command;

/** A client operation on sessions. */
public sealed interface SessionOperation extends Command.Operation {
  /**
   * Opens a client session. If {@code sessionId} is 0, the ID is derived from the command's log
   * position.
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
   * A client's request for the outcome of an earlier operation, such as a write that timed out. If
   * that operation was applied, its result is returned. Otherwise it is canceled: a tombstone
   * prevents it from ever being applied.
   *
   * <p>If this command has an idempotency key, it only looks up the result that is recorded for
   * that key. The session ID and the sequence are then 0.
   */
  record Resolve(long sessionId, long sequence) implements SessionOperation {
    public Resolve {
      if (sessionId < 0 || sequence < 0 || (sessionId == 0) != (sequence == 0)) {
        throw new InvalidCommandException(
            "resolve requires a positive session ID and sequence; found "
                + sessionId
                + "/"
                + sequence);
      }
    }
  }
}
