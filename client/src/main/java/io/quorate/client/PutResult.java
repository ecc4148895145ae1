package io.quorate.client;

import java.util.Optional;

/**
 * Reports the result of an acknowledged put. Immutable.
 *
 * @param version the key's new version; unavailable if the put is tentative
 * @param createIndex the index of the log entry that created the key; unavailable if the put is
 *     tentative
 * @param previous the replaced record, if it was requested and the key existed
 * @param write the acknowledgment of the write
 * @param tentative whether the put was acknowledged before it was committed, when only the leader
 *     was known to have stored it. This happens only in {@code async} mode with automatic failover.
 *     If a failover loses the put, a later call throws {@link WriteLostException}.
 */
public record PutResult(
    long version,
    long createIndex,
    Optional<KeyValue> previous,
    WriteInfo write,
    boolean tentative) {

  /**
   * Creates the result of a committed put.
   *
   * @param version the key's new version
   * @param createIndex the index of the log entry that created the key
   * @param previous the replaced record, if it was requested and the key existed
   * @param write the acknowledgment of the write
   */
  public PutResult(long version, long createIndex, Optional<KeyValue> previous, WriteInfo write) {
    this(version, createIndex, previous, write, false);
  }

  /**
   * {@return the key's new version}
   *
   * @throws IllegalStateException if the value is not known yet because the put was acknowledged
   *     before it was committed
   */
  @Override
  public long version() {
    return requireCommitted(version, "version");
  }

  /**
   * {@return the index of the log entry that created the key}
   *
   * @throws IllegalStateException if the value is not known yet because the put was acknowledged
   *     before it was committed
   */
  @Override
  public long createIndex() {
    return requireCommitted(createIndex, "create index");
  }

  /**
   * Returns the given version or create index, or throws if it is not known yet because the put was
   * acknowledged before it was committed. Returning 0 instead would be unsafe, because a
   * precondition interprets 0 as "absent" or "unconditional".
   */
  private long requireCommitted(long value, String name) {
    if (tentative) {
      throw new IllegalStateException(
          "the put is tentative, so its "
              + name
              + " is not known yet; use withWriteConcern(WriteConcern.COMMITTED), or read the key");
    }
    return value;
  }
}
