package io.quorate.command;

import com.google.protobuf.ByteString;

/**
 * A key with its value and metadata.
 *
 * @param version the version, which is 1 when the key is created and increases by one with every
 *     put
 * @param leaseId the ID of the attached lease, or 0 if there is none
 * @param revision the revision of the last write
 * @param createRevision the revision of the write that created the key
 * @param ttlMs the time from the cluster time of the state that was read until the key expires, or
 *     {@link #NO_TTL}; 0 or less if the key has expired but has not been deleted yet
 */
public record KeyValue(
    Bytes key,
    Bytes value,
    long version,
    long leaseId,
    long revision,
    long createRevision,
    long ttlMs) {
  /** The time to live of a key that never expires. */
  public static final long NO_TTL = Long.MAX_VALUE;

  public boolean hasTtl() {
    return ttlMs != NO_TTL;
  }

  public io.quorate.proto.v1.KeyValue toProto() {
    return toProto(value.toByteString());
  }

  /** Returns the message for this key's metadata with the given value, which is not copied. */
  public io.quorate.proto.v1.KeyValue toProto(ByteString withValue) {
    var wire = io.quorate.proto.v1.KeyValue.newBuilder();
    if (hasTtl()) {
      wire.setTtlMs(Math.max(0, ttlMs));
    }
    return wire.setKey(key.toByteString())
        .setValue(withValue)
        .setVersion(version)
        .setLeaseId(leaseId)
        .setRevision(revision)
        .setCreateRevision(createRevision)
        .build();
  }

  public KeyValue withoutValue() {
    return new KeyValue(key, Bytes.EMPTY, version, leaseId, revision, createRevision, ttlMs);
  }
}
