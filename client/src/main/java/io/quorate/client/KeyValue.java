package io.quorate.client;

import java.util.OptionalLong;

/**
 * Holds a key with its value and metadata. Immutable.
 *
 * @param key the key
 * @param value the value
 * @param version the version, which starts at 1 and increases with every put
 * @param createIndex the index of the log entry that created the key
 * @param modifyIndex the index of the log entry that last modified the key
 * @param leaseId the ID of the lease that the key is attached to, if any
 */
public record KeyValue(
    Bytes key,
    Bytes value,
    long version,
    long createIndex,
    long modifyIndex,
    OptionalLong leaseId) {

  /** {@return the key decoded as UTF-8} */
  public String keyString() {
    return key.utf8();
  }

  /** {@return the value decoded as UTF-8} */
  public String valueString() {
    return value.utf8();
  }
}
