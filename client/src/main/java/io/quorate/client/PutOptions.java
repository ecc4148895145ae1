package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Specifies the options of a put. Start from {@link #defaults}. Immutable.
 *
 * @param precondition the condition that the key must meet
 * @param leaseId the ID of the lease to attach the key to; 0 means none, and detaches the key from
 *     its current lease
 * @param returnPrevious whether the result includes the replaced record
 * @param ttl the time after which the key is deleted; if empty, the put removes any time to live
 *     that the key had
 */
public record PutOptions(
    Precondition precondition, long leaseId, boolean returnPrevious, Optional<Duration> ttl) {
  private static final Duration MIN_TTL = Duration.ofMillis(1);
  private static final Duration MAX_TTL = Duration.ofDays(3653);
  private static final PutOptions DEFAULTS =
      new PutOptions(Precondition.NONE, 0, false, Optional.empty());

  /**
   * Validates the options.
   *
   * @throws IllegalArgumentException if the time to live is out of range, or is combined with a
   *     lease
   */
  public PutOptions {
    checkTtl(ttl, leaseId);
  }

  static void checkTtl(Optional<Duration> ttl, long leaseId) {
    if (ttl.isEmpty()) {
      return;
    }
    if (ttl.get().compareTo(MIN_TTL) < 0 || ttl.get().compareTo(MAX_TTL) > 0) {
      throw new IllegalArgumentException(
          "time to live must be 1 ms to 10 years; found " + ttl.get());
    }
    if (leaseId != 0) {
      throw new IllegalArgumentException("a key can have a time to live or a lease, but not both");
    }
  }

  private PutOptions with(Precondition condition) {
    return new PutOptions(condition, leaseId, returnPrevious, ttl);
  }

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
   * @throws IllegalArgumentException if these options have another condition
   */
  public PutOptions ifAbsent() {
    return with(
        new Precondition(
            true, precondition.version(), precondition.createRevision(), precondition.revision()));
  }

  /**
   * Returns a copy that writes only if the key has not changed since it was read. Unlike {@link
   * #ifVersion}, this also detects a key that was deleted and created again, or restored from a
   * backup.
   *
   * @param current the key's record, as returned by an earlier read
   * @throws IllegalArgumentException if these options require an absent key
   */
  public PutOptions ifUnchanged(KeyValue current) {
    return with(precondition.unchanged(current));
  }

  /**
   * Returns a copy that writes only if the key has the given revision. This is the recommended form
   * of compare-and-set, because a revision is not reused when a key is deleted and created again,
   * or when the cluster is restored from a backup.
   *
   * @param revision the expected {@link KeyValue#revision}, at least 1
   * @throws IllegalArgumentException if the revision is less than 1, or these options require an
   *     absent key
   */
  public PutOptions ifRevision(long revision) {
    if (revision == 0) { // In etcd, this is how a put requires an absent key.
      throw new IllegalArgumentException(
          "revision must be at least 1; found 0; to create a key, use ifAbsent()");
    }
    return with(precondition.withRevision(revision));
  }

  /**
   * Returns a copy that writes only if the key has the given version. Versions restart at 1 when a
   * key is deleted and created again, so prefer {@link #ifRevision} for a read-modify-write.
   *
   * @param version the expected version; 0 means that the key must not exist
   * @throws IllegalArgumentException if the version is negative or contradicts another condition
   */
  public PutOptions ifVersion(long version) {
    return version == 0
        ? ifAbsent()
        : with(
            new Precondition(
                precondition.absent(),
                version,
                precondition.createRevision(),
                precondition.revision()));
  }

  /**
   * Returns a copy that writes only if the key was created at the given revision. This detects a
   * key that was deleted and created again.
   *
   * @param revision the expected {@link KeyValue#createRevision}; 0 means any
   * @throws IllegalArgumentException if the revision is negative, or these options require an
   *     absent key
   */
  public PutOptions ifCreateRevision(long revision) {
    return with(
        new Precondition(
            precondition.absent(), precondition.version(), revision, precondition.revision()));
  }

  /**
   * Returns a copy that attaches the key to a lease. The key is deleted when the lease expires or
   * is revoked.
   *
   * @param id the lease ID, or 0 for none
   * @throws IllegalArgumentException if these options have a time to live
   */
  public PutOptions withLease(long id) {
    return new PutOptions(precondition, id, returnPrevious, ttl);
  }

  /**
   * Returns a copy that gives the key a time to live. The key is deleted after that time, unless a
   * later put replaces it. It is never deleted early.
   *
   * @param timeToLive 1 millisecond to 10 years, rounded up to whole milliseconds
   * @throws IllegalArgumentException if the time is out of range, or these options have a lease
   */
  public PutOptions withTtl(Duration timeToLive) {
    return new PutOptions(precondition, leaseId, returnPrevious, Optional.of(timeToLive));
  }

  /** {@return a copy that requests the replaced record in the result} */
  public PutOptions withPrevious() {
    return new PutOptions(precondition, leaseId, true, ttl);
  }
}
