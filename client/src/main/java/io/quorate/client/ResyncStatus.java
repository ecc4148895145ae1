package io.quorate.client;

/**
 * Reports a node's progress in copying the leader's data or a backup. Immutable.
 *
 * @param state the state of the copy
 * @param message a human-readable description of the state
 * @param bytesReceived the number of bytes copied so far
 * @param bytesTotal the total number of bytes to copy; 0 if not yet known
 */
public record ResyncStatus(State state, String message, long bytesReceived, long bytesTotal) {
  /**
   * Identifies the phase of a resync, which replaces a node's data with a full copy of the leader's
   * data or of a backup.
   */
  public enum State {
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
