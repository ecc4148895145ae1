package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Holds a key with its value and metadata. Immutable.
 *
 * @param version the version, which starts at 1 and increases with every put
 * @param leaseId the ID of the lease that the key is attached to, if any
 * @param revision the revision of the last write. Revisions increase across the whole cluster and
 *     are not reused, even after a restore.
 * @param createRevision the revision of the write that created the key
 * @param ttl the remaining time to live, if the key has one, as of the read. In a watch event, it
 *     is as of the write.
 */
public record KeyValue(
    Bytes key,
    Bytes value,
    long version,
    OptionalLong leaseId,
    long revision,
    long createRevision,
    Optional<Duration> ttl) {

  /** {@return the key decoded as UTF-8} */
  public String keyString() {
    return key.utf8();
  }

  /** {@return the value decoded as UTF-8} */
  public String valueString() {
    return value.utf8();
  }
}
