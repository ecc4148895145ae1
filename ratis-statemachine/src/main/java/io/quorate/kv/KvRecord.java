package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHasher;

/**
 * Encodes and decodes the stored form of a {@link KeyValue}: {@code hash:16 version:8 createIndex:8
 * modifyIndex:8 leaseId:8 [revision:8 createRevision:8] value}.
 *
 * <p>The two highest bits of the version are flags, since disk format 5. The first marks a record
 * that has revisions. The second marks a key with a time to live, which cannot have a lease and
 * stores its expiration time in place of the lease ID.
 */
final class KvRecord {
  private static final int VERSION = Hash128.BYTES;
  private static final int CREATE_INDEX = VERSION + 8;
  private static final int MODIFY_INDEX = CREATE_INDEX + 8;
  private static final int LEASE_OR_EXPIRY = MODIFY_INDEX + 8;
  private static final int REVISION = LEASE_OR_EXPIRY + 8;
  private static final int CREATE_REVISION = REVISION + 8;

  /** The maximum size in bytes of the header that precedes the value. */
  static final int HEADER = CREATE_REVISION + 8;

  private static final int HEADER_WITHOUT_REVISIONS = REVISION;
  private static final long HAS_REVISIONS = 1L << 63;
  private static final long HAS_TTL = 1L << 62;

  private KvRecord() {}

  /** Encodes a record whose time to live, if it has one, starts at cluster time {@code timeMs}. */
  static Bytes encode(KeyValue record, long timeMs, RecordHasher hasher) {
    boolean hasRevisions = record.revision() != 0;
    int header = hasRevisions ? HEADER : HEADER_WITHOUT_REVISIONS;
    long flags = (hasRevisions ? HAS_REVISIONS : 0) | (record.hasTtl() ? HAS_TTL : 0);
    byte[] array = new byte[header + record.value().size()];
    BigEndianLongs.put(array, VERSION, flags | record.version());
    BigEndianLongs.put(array, CREATE_INDEX, record.createIndex());
    BigEndianLongs.put(array, MODIFY_INDEX, record.modifyIndex());
    BigEndianLongs.put(
        array, LEASE_OR_EXPIRY, record.hasTtl() ? timeMs + record.ttlMs() : record.leaseId());
    if (hasRevisions) {
      BigEndianLongs.put(array, REVISION, record.revision());
      BigEndianLongs.put(array, CREATE_REVISION, record.createRevision());
    }
    System.arraycopy(record.value().array(), 0, array, header, record.value().size());
    hasher.compute(ColumnFamily.KV, record.key(), array).write(array, 0);
    return Bytes.wrap(array);
  }

  static long modifyIndex(Bytes stored) {
    return BigEndianLongs.get(stored.array(), MODIFY_INDEX);
  }

  /** Decodes a record, with the time to live that remains at cluster time {@code timeMs}. */
  static KeyValue decode(Bytes key, Bytes stored, long timeMs) {
    int header = hasFlag(stored, HAS_REVISIONS) ? HEADER : HEADER_WITHOUT_REVISIONS;
    return decode(key, stored, stored.from(header), timeMs);
  }

  /** Decodes only the header and leaves the value empty. {@code stored} may be just the header. */
  static KeyValue withoutValue(Bytes key, Bytes stored, long timeMs) {
    return decode(key, stored, Bytes.EMPTY, timeMs);
  }

  private static KeyValue decode(Bytes key, Bytes stored, Bytes value, long timeMs) {
    byte[] header = stored.array();
    boolean hasRevisions = hasFlag(stored, HAS_REVISIONS);
    boolean hasTtl = hasFlag(stored, HAS_TTL);
    long leaseOrExpiry = BigEndianLongs.get(header, LEASE_OR_EXPIRY);
    return new KeyValue(
        key,
        value,
        BigEndianLongs.get(header, VERSION) & ~(HAS_REVISIONS | HAS_TTL),
        BigEndianLongs.get(header, CREATE_INDEX),
        BigEndianLongs.get(header, MODIFY_INDEX),
        hasTtl ? 0 : leaseOrExpiry,
        BigEndianLongs.get(header, hasRevisions ? REVISION : MODIFY_INDEX),
        BigEndianLongs.get(header, hasRevisions ? CREATE_REVISION : CREATE_INDEX),
        hasTtl ? leaseOrExpiry - timeMs : KeyValue.NO_TTL);
  }

  private static boolean hasFlag(Bytes stored, long flag) {
    return (BigEndianLongs.get(stored.array(), VERSION) & flag) != 0;
  }
}
