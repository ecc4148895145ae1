package io.quorate.client;

/**
 * Specifies the options of a put. Start from {@link #defaults}. Immutable.
 *
 * @param precondition the condition that the key must meet
 * @param leaseId the ID of the lease to attach the key to; 0 means none, and detaches the key from
 *     its current lease
 * @param returnPrevious whether the result includes the replaced record
 */
public record PutOptions(Precondition precondition, long leaseId, boolean returnPrevious) {
  private static final PutOptions DEFAULTS = new PutOptions(Precondition.NONE, 0, false);

  /**
   * {@return options for an unconditional put without a lease that does not return the replaced
   * record}
   */
  public static PutOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Returns a copy that writes only if the key does not exist.
   *
   * @return the new options
   * @throws IllegalArgumentException if these options require a version or a create index
   */
  public PutOptions ifAbsent() {
    return new PutOptions(
        new Precondition(true, precondition.version(), precondition.createIndex()),
        leaseId,
        returnPrevious);
  }

  /**
   * Returns a copy that writes only if the key has not changed since it was read. Unlike {@link
   * #ifVersion}, this also detects a key that was deleted and created again.
   *
   * @param current the key's record, as returned by an earlier read
   * @return the new options
   * @throws IllegalArgumentException if these options require an absent key
   */
  public PutOptions ifUnchanged(KeyValue current) {
    return ifVersion(current.version()).ifCreateIndex(current.createIndex());
  }

  /**
   * Returns a copy that writes only if the key has the given version. Versions restart at 1 when a
   * key is deleted and created again, so prefer {@link #ifUnchanged} for a read-modify-write.
   *
   * @param version the expected version; 0 means that the key must not exist
   * @return the new options
   * @throws IllegalArgumentException if the version is negative or contradicts another condition
   */
  public PutOptions ifVersion(long version) {
    return version == 0
        ? ifAbsent()
        : new PutOptions(
            new Precondition(precondition.absent(), version, precondition.createIndex()),
            leaseId,
            returnPrevious);
  }

  /**
   * Returns a copy that writes only if the key was created at the given log index. This detects a
   * key that was deleted and created again.
   *
   * @param index the expected {@link KeyValue#createIndex}; 0 means any
   * @return the new options
   * @throws IllegalArgumentException if the index is negative, or these options require an absent
   *     key
   */
  public PutOptions ifCreateIndex(long index) {
    return new PutOptions(
        new Precondition(precondition.absent(), precondition.version(), index),
        leaseId,
        returnPrevious);
  }

  /**
   * Returns a copy that attaches the key to a lease. The key is deleted when the lease expires or
   * is revoked.
   *
   * @param id the lease ID, or 0 for none
   * @return the new options
   */
  public PutOptions withLease(long id) {
    return new PutOptions(precondition, id, returnPrevious);
  }

  /** {@return a copy that requests the replaced record in the result} */
  public PutOptions withPrevious() {
    return new PutOptions(precondition, leaseId, true);
  }
}
