package io.quorate.client;

/** Reports a node's progress in copying the leader's data or a backup. Immutable. */
public interface ResyncStatus {
  /** Returns the state of the copy. */
  State state();

  /** Returns a human-readable description of the state. */
  String message();

  /** Returns the number of bytes copied so far. */
  long bytesReceived();

  /** Returns the total number of bytes to copy; 0 if not yet known. */
  long bytesTotal();

  /**
   * Identifies the phase of a resync, which replaces a node's data with a full copy of the leader's
   * data or of a backup.
   */
  enum State {
    /** The node has not resynchronized its data since it started. */
    NONE,
    /** The copy is in progress. */
    RUNNING,
    /** The copy completed successfully. */
    DONE,
    /** The copy failed; {@link ResyncStatus#message} has the reason. */
    FAILED
  }
}
