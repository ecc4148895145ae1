package io.quorate.session;

import io.quorate.store.Batch;

/** Receives session events so that they can be recorded in the change log. */
@FunctionalInterface
public interface SessionChangeListener {
  /**
   * Called when a session is opened, is closed or expires, or when one of its operations is
   * abandoned. An operation is abandoned (canceled) if the client asks for its outcome before it
   * has been applied.
   *
   * @param kind the event: "opened", "closed", "expired" or "abandoned"
   * @param sequence the sequence number of the abandoned operation, or 0 for other events
   */
  void changed(long sessionId, String kind, long sequence, Batch batch);
}
