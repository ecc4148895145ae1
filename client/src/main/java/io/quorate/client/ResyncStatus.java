package io.quorate.client;

/**
 * How far a node is with replacing its data by the leader's, or with copying a backup.
 *
 * @param bytesTotal 0 = not known yet
 */
public record ResyncStatus(State state, String message, long bytesReceived, long bytesTotal) {
  public enum State {
    /** There was none since the node's start. */
    NONE,
    RUNNING,
    DONE,
    FAILED
  }
}
