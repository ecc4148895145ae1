package io.quorate.client;

import static io.quorate.client.internal.Ranges.atLeast;

import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import java.time.Duration;

/** Specifies the options of a put. Start from {@link #defaults}. Immutable. */
public final class PutOptions extends WrappedValue {
  private static final PutOptions DEFAULTS = new PutOptions(Put.newBuilder());

  private PutOptions(Put.Builder message) {
    super(message.build());
    if (message.hasTtlMs() && message.getLeaseId() != 0) {
      throw new IllegalArgumentException("a key can have a time to live or a lease, but not both");
    }
  }

  Put message() {
    return (Put) content;
  }

  private Precondition.Builder condition() {
    return message().getPrecondition().toBuilder();
  }

  private PutOptions with(Precondition.Builder condition) {
    if (condition.getAbsent()
        && (condition.getVersion() | condition.getCreateRevision() | condition.getRevision())
            != 0) {
      throw new IllegalArgumentException(
          "a precondition that requires an absent key cannot also require a revision, version or"
              + " create revision");
    }
    var put = message().toBuilder().setPrecondition(condition);
    // The server rejects an empty precondition.
    return new PutOptions(
        put.getPrecondition().getSerializedSize() == 0 ? put.clearPrecondition() : put);
  }

  /** Also requires the version and create revision, so that a recorded history can be checked. */
  static Precondition.Builder unchanged(Precondition.Builder condition, KeyValue current) {
    return condition
        .setVersion(atLeast("version", current.version(), 1))
        .setCreateRevision(current.createRevision())
        .setRevision(current.revision());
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
    return with(condition().setAbsent(true));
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
    return with(unchanged(condition(), current));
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
          "revision must be from 1 to %d; found 0; to create a key, use ifAbsent()"
              .formatted(Long.MAX_VALUE));
    }
    return with(condition().setRevision(atLeast("revision", revision, 1)));
  }

  /**
   * Returns a copy that writes only if the key has the given version. Versions restart at 1 when a
   * key is deleted and created again, so prefer {@link #ifRevision} for a read-modify-write.
   *
   * @param version the expected version; 0 means that the key must not exist
   * @throws IllegalArgumentException if the version is negative or contradicts another condition
   */
  public PutOptions ifVersion(long version) {
    return version == 0 ? ifAbsent() : with(condition().setVersion(atLeast("version", version, 0)));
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
    return with(condition().setCreateRevision(atLeast("revision", revision, 0)));
  }

  /**
   * Returns a copy that attaches the key to a lease. The key is deleted when the lease expires or
   * is revoked.
   *
   * @param leaseId the lease ID, or 0 for none
   * @throws IllegalArgumentException if these options have a time to live
   */
  public PutOptions withLeaseId(long leaseId) {
    return new PutOptions(message().toBuilder().setLeaseId(leaseId));
  }

  /**
   * Returns a copy that gives the key a time to live. The key is deleted after that time, unless a
   * later put replaces it. It is never deleted early.
   *
   * @param ttl 1 millisecond to 10 years, rounded up to whole milliseconds
   * @throws IllegalArgumentException if the time is out of range, or these options have a lease
   */
  public PutOptions withTtl(Duration ttl) {
    return new PutOptions(message().toBuilder().setTtlMs(Ranges.keyTtlMs(ttl)));
  }

  /** {@return a copy that requests the replaced record in the result} */
  public PutOptions withReturnPrevious() {
    return new PutOptions(message().toBuilder().setReturnPrevious(true));
  }
}
