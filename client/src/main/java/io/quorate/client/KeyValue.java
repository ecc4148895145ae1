package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Holds a key with its value and metadata. Immutable. */
public interface KeyValue {
  /** Returns the key. */
  Bytes key();

  /** Returns the value. */
  Bytes value();

  /** Returns the version, which starts at 1 and increases with every put. */
  long version();

  /** Returns the ID of the lease that the key is attached to, if any. */
  OptionalLong leaseId();

  /**
   * Returns the revision of the last write. Revisions increase across the whole cluster and are not
   * reused, even after a restore.
   */
  long revision();

  /** Returns the revision of the write that created the key. */
  long createRevision();

  /**
   * Returns the remaining time to live, if the key has one, as of the read. In a watch event, it is
   * as of the write.
   */
  Optional<Duration> ttl();

  /** {@return the key decoded as UTF-8} */
  default String keyString() {
    return key().utf8();
  }

  /** {@return the value decoded as UTF-8} */
  default String valueString() {
    return value().utf8();
  }
}
