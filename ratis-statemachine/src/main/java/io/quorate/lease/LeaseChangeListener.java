package io.quorate.lease;

import io.quorate.command.Bytes;

/** Callbacks through which lease changes affect keys and the change log. */
public interface LeaseChangeListener {
  /**
   * Deletes a key whose lease was revoked or has expired. The implementation must call {@link
   * LeaseTable#detach} for the key.
   *
   * @param expired whether to record the deletion as an expiry
   */
  void deleteKey(Bytes key, boolean expired);

  /**
   * Called when a lease is granted, is revoked or expires.
   *
   * @param kind the event: "granted", "revoked" or "expired"
   */
  void changed(long leaseId, long ttlMs, String kind);
}
