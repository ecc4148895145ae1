package io.quorate.server.cluster;

import java.util.function.IntSupplier;

/**
 * Tracks the newest log entry format version that this node may write as the leader. Thread-safe.
 *
 * <p>A member stops if it receives an entry in a format that it does not support. The leader
 * therefore writes version 1 until it has queried all members since its election, or until it has
 * applied entries of a newer version, which implies that all members support that version.
 */
public final class LogEntryVersions {
  private final int latest;
  private final IntSupplier applied;
  private volatile int commonVersion = 1;

  /**
   * Creates a tracker that starts at version 1.
   *
   * @param latest the newest version that this node supports
   * @param applied supplies the highest version among the entries that this node has applied, or 1
   *     if it has applied none
   */
  public LogEntryVersions(int latest, IntSupplier applied) {
    this.latest = latest;
    this.applied = applied;
  }

  public int latest() {
    return latest;
  }

  public int usable() {
    return Math.max(commonVersion, applied.getAsInt());
  }

  /**
   * Records the newest log entry format version that all members support, so that the leader can
   * start writing it.
   */
  public void setCommonVersion(int version) {
    commonVersion = Math.max(commonVersion, version);
  }

  /**
   * Discards the log entry format version that was negotiated with the members. Called when this
   * node loses leadership.
   */
  public void reset() {
    commonVersion = 1;
  }
}
