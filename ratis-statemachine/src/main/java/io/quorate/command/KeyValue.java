package io.quorate.command;

/**
 * A key with its value and metadata.
 *
 * @param version the version, which is 1 when the key is created and increases by one with every
 *     put
 * @param createIndex the index of the log entry that created the key
 * @param modifyIndex the index of the log entry that wrote this version; several operations may
 *     share an index
 * @param leaseId the ID of the attached lease, or 0 if there is none
 * @param revision the revision of the last write. A key that was written before the cluster had
 *     revisions reports its modify index, except in the results and changes of such writes, where
 *     it is 0
 * @param createRevision the revision of the write that created the key, with the same exceptions
 * @param ttlMs the time from the cluster time of the state that was read until the key expires, or
 *     {@link #NO_TTL}; 0 or less if the key has expired but has not been deleted yet
 */
public record KeyValue(
    Bytes key,
    Bytes value,
    long version,
    long createIndex,
    long modifyIndex,
    long leaseId,
    long revision,
    long createRevision,
    long ttlMs) {
  /** The time to live of a key that never expires. */
  public static final long NO_TTL = Long.MAX_VALUE;

  /** Creates a record as it was written before {@link Entry#REVISIONS}. */
  public KeyValue(
      Bytes key, Bytes value, long version, long createIndex, long modifyIndex, long leaseId) {
    this(key, value, version, createIndex, modifyIndex, leaseId, 0, 0, NO_TTL);
  }

  public boolean hasTtl() {
    return ttlMs != NO_TTL;
  }

  public KeyValue withoutValue() {
    return new KeyValue(
        key,
        Bytes.EMPTY,
        version,
        createIndex,
        modifyIndex,
        leaseId,
        revision,
        createRevision,
        ttlMs);
  }

  public KeyValue withoutRevisions() {
    return new KeyValue(key, value, version, createIndex, modifyIndex, leaseId);
  }
}
