package io.quorate.kv;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHasher;

/**
 * Encodes and decodes the stored form of a {@link KeyValue}: {@code hash:16 version:8 revision:8
 * createRevision:8 leaseId:8 value}.
 *
 * <p>The highest bit of the version marks a key with a time to live, which cannot have a lease and
 * stores its expiration time in place of the lease ID.
 */
final class KvRecord {
  private static final int VERSION = Hash128.BYTES;
  private static final int REVISION = VERSION + 8;
  private static final int CREATE_REVISION = REVISION + 8;
  private static final int LEASE_OR_EXPIRY = CREATE_REVISION + 8;

  /** The size in bytes of the header that precedes the value. */
  static final int HEADER = LEASE_OR_EXPIRY + 8;

  private static final long HAS_TTL = 1L << 63;

  private KvRecord() {}

  /**
   * Encodes the metadata of a record with the given value. The time to live, if there is one,
   * starts at cluster time {@code timeMs}.
   */
  static Bytes encode(KeyValue record, ByteString value, long timeMs, RecordHasher hasher) {
    byte[] array = encodeWithoutHash(record, value, timeMs);
    hasher.compute(ColumnFamily.KV, record.key(), array).write(array, 0);
    return Bytes.wrap(array);
  }

  static byte[] encodeWithoutHash(KeyValue record, ByteString value, long timeMs) {
    byte[] array = new byte[HEADER + value.size()];
    BigEndianLongs.put(array, VERSION, (record.hasTtl() ? HAS_TTL : 0) | record.version());
    BigEndianLongs.put(array, REVISION, record.revision());
    BigEndianLongs.put(array, CREATE_REVISION, record.createRevision());
    BigEndianLongs.put(
        array, LEASE_OR_EXPIRY, record.hasTtl() ? timeMs + record.ttlMs() : record.leaseId());
    value.copyTo(array, HEADER);
    return array;
  }

  /** Decodes a record, with the time to live that remains at cluster time {@code timeMs}. */
  static KeyValue decode(Bytes key, Bytes stored, long timeMs) {
    return decode(key, stored, stored.from(HEADER), timeMs);
  }

  /** Decodes only the header and leaves the value empty. {@code stored} may be just the header. */
  static KeyValue withoutValue(Bytes key, Bytes stored, long timeMs) {
    return decode(key, stored, Bytes.EMPTY, timeMs);
  }

  private static KeyValue decode(Bytes key, Bytes stored, Bytes value, long timeMs) {
    byte[] header = stored.array();
    long version = BigEndianLongs.get(header, VERSION);
    boolean hasTtl = (version & HAS_TTL) != 0;
    long leaseOrExpiry = BigEndianLongs.get(header, LEASE_OR_EXPIRY);
    return new KeyValue(
        key,
        value,
        version & ~HAS_TTL,
        hasTtl ? 0 : leaseOrExpiry,
        BigEndianLongs.get(header, REVISION),
        BigEndianLongs.get(header, CREATE_REVISION),
        hasTtl ? leaseOrExpiry - timeMs : KeyValue.NO_TTL);
  }
}
