package io.quorate.client;

import java.util.Optional;

/**
 * Reports the result of an acknowledged put. Immutable.
 *
 * @param version the key's new version; unavailable if the put is tentative
 * @param createRevision the revision of the write that created the key; unavailable if the put is
 *     tentative
 * @param previous the replaced record, if it was requested and the key existed
 * @param write the acknowledgment of the write
 * @param tentative whether the put was acknowledged before it was committed, when only the leader
 *     was known to have stored it. This happens only in {@code async} mode with automatic failover.
 *     If a failover loses the put, a later call throws {@link WriteLostException}.
 */
public record PutResult(
    long version,
    long createRevision,
    Optional<KeyValue> previous,
    WriteInfo write,
    boolean tentative) {

  /**
   * {@return the key's new revision} See {@link WriteInfo#revision}.
   *
   * @throws IllegalStateException if the value is not known yet because the put was acknowledged
   *     before it was committed
   */
  public long revision() {
    return requireCommitted(write.revision(), "revision");
  }

  /**
   * {@return the revision of the write that created the key}
   *
   * @throws IllegalStateException if the value is not known yet because the put was acknowledged
   *     before it was committed
   */
  @Override
  public long createRevision() {
    return requireCommitted(createRevision, "create revision");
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
   * Returns the given value, or throws if it is not known yet because the put was acknowledged
   * before it was committed. Returning 0 instead would be unsafe, because a precondition interprets
   * 0 as "absent" or "unconditional".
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
