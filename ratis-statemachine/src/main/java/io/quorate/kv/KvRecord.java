package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHasher;
import java.util.Arrays;

/**
 * Encodes and decodes the stored form of a {@link KeyValue}: {@code hash:16 version:8 createIndex:8
 * modifyIndex:8 leaseId:8 value}.
 */
final class KvRecord {
  /** The size in bytes of the header that precedes the value. */
  static final int HEADER = Hash128.BYTES + 4 * 8;

  private static final int VERSION = Hash128.BYTES;
  private static final int CREATE_INDEX = VERSION + 8;
  private static final int MODIFY_INDEX = CREATE_INDEX + 8;
  private static final int LEASE_ID = MODIFY_INDEX + 8;

  private KvRecord() {}

  static Bytes encode(KeyValue record, RecordHasher hasher) {
    byte[] array = new byte[HEADER + record.value().size()];
    BigEndianLongs.put(array, VERSION, record.version());
    BigEndianLongs.put(array, CREATE_INDEX, record.createIndex());
    BigEndianLongs.put(array, MODIFY_INDEX, record.modifyIndex());
    BigEndianLongs.put(array, LEASE_ID, record.leaseId());
    System.arraycopy(record.value().array(), 0, array, HEADER, record.value().size());
    hasher.compute(ColumnFamily.KV, record.key(), array).write(array, 0);
    return Bytes.wrap(array);
  }

  static long modifyIndex(Bytes stored) {
    return BigEndianLongs.get(stored.array(), MODIFY_INDEX);
  }

  static KeyValue decode(Bytes key, Bytes stored) {
    return decode(
        key, stored, Bytes.wrap(Arrays.copyOfRange(stored.array(), HEADER, stored.size())));
  }

  /** Decodes only the header and leaves the value empty. {@code stored} may be just the header. */
  static KeyValue withoutValue(Bytes key, Bytes stored) {
    return decode(key, stored, Bytes.EMPTY);
  }

  private static KeyValue decode(Bytes key, Bytes stored, Bytes value) {
    byte[] header = stored.array();
    return new KeyValue(
        key,
        value,
        BigEndianLongs.get(header, VERSION),
        BigEndianLongs.get(header, CREATE_INDEX),
        BigEndianLongs.get(header, MODIFY_INDEX),
        BigEndianLongs.get(header, LEASE_ID));
  }
}
