package io.quorate.store;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import io.quorate.command.Bytes;

/**
 * Computes record hashes for the state digest, as the XXH3-128 hash of the column family, key
 * length, key and record. A key-value record stores its own hash in its first 16 bytes, which are
 * excluded from hashing. The old value therefore does not have to be rehashed when it is replaced.
 *
 * <p>Not thread-safe.
 */
public final class RecordHasher {
  private final HashStream128 stream = Hashing.xxh3_128().hashStream();

  /** Computes a record's hash from its content, ignoring any hash stored in it. */
  public Hash128 compute(ColumnFamily columnFamily, Bytes key, byte[] record) {
    int from = columnFamily == ColumnFamily.KV ? Hash128.BYTES : 0;
    HashValue128 hash =
        stream
            .reset()
            .putByte(columnFamily.tag())
            .putInt(key.size())
            .putBytes(key.array())
            .putBytes(record, from, record.length - from)
            .get();
    return new Hash128(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
  }

  /** Returns the hash stored in a key-value record, or computes the hash of any other record. */
  Hash128 of(ColumnFamily columnFamily, Bytes key, Bytes record) {
    return columnFamily == ColumnFamily.KV
        ? Hash128.read(record.array(), 0)
        : compute(columnFamily, key, record.array());
  }

  /**
   * Returns which of the 256 hash buckets of the state digest (the hash of all data) a key belongs
   * to, from 0 to 255.
   */
  public static int bucket(Bytes key) {
    return (int) hash64(key) & 0xff;
  }

  /**
   * Returns a 32-bit hash for in-memory hash tables, which is independent of the key's digest
   * bucket.
   */
  public static int hash32(Bytes key) {
    return (int) (hash64(key) >>> 32);
  }

  /**
   * Returns a 64-bit hash for in-memory hash tables. Its low 8 bits are the key's digest bucket.
   */
  public static long hash64(Bytes key) {
    return Hashing.xxh3_64().hashBytesToLong(key.array());
  }

  public static Hash128 hash(byte[] bytes) {
    HashValue128 hash = Hashing.xxh3_128().hashBytesTo128Bits(bytes);
    return new Hash128(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
  }
}
