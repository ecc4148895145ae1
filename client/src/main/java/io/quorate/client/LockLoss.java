package io.quorate.client;

/** Describes why a lock or a leadership was lost. Immutable. */
public interface LockLoss {
  /** Returns the cause. */
  Reason reason();

  /** Returns a description for people. */
  String message();

  /** The cause of a loss. */
  enum Reason {
    /** The lease has expired, or was not renewed in time and is about to expire. */
    EXPIRED,
    /**
     * The cluster no longer records this holder: its key was deleted, its lease was revoked, or a
     * restore or a forced promotion discarded the acquisition.
     */
    REMOVED,
    /** The client can no longer watch the lock, for example because it lost its permission. */
    WATCH_FAILED,
    /** The client was closed. The lock is released when its lease expires. */
    CLIENT_CLOSED
  }
}
