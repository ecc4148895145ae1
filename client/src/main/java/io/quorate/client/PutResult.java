package io.quorate.client;

import java.util.Optional;

/** Reports the result of an acknowledged put. Immutable. */
public interface PutResult {
  /**
   * Returns the key's new version.
   *
   * @throws IllegalStateException if the put is tentative
   */
  long version();

  /**
   * Returns the revision of the write that created the key.
   *
   * @throws IllegalStateException if the put is tentative
   */
  long createRevision();

  /** Returns the replaced record, if it was requested and the key existed. */
  Optional<KeyValue> previous();

  /** Returns the acknowledgment of the write. */
  WriteInfo write();

  /**
   * Returns whether the put was acknowledged before it was committed, when only the leader was
   * known to have stored it. This happens only in {@code async} mode with automatic failover. If a
   * failover loses the put, a later call throws {@link WriteLostException}.
   */
  boolean tentative();

  /**
   * {@return the key's new revision} See {@link WriteInfo#revision}.
   *
   * @throws IllegalStateException if the put is tentative
   */
  long revision();
}
