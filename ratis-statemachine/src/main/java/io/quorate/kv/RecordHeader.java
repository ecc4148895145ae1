package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.Hash128;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The parts of a stored record that a write needs in order to replace it.
 *
 * <p>In the {@link HeaderTable}, the record's hash is followed by varints: the header's four 64-bit
 * fields, and the record size. This about halves the size. Each field is rotated left by one bit,
 * so that the flag in the highest bit of the version does not lengthen its varint.
 *
 * @param header the first {@link KvRecord#HEADER} bytes of the record
 * @param recordSize the size of the entire record, in bytes
 */
record RecordHeader(Bytes header, int recordSize) {
  /** Stands for a record that does not exist. */
  static final RecordHeader ABSENT = new RecordHeader(Bytes.EMPTY, 0);

  private static final int FLAG_BITS = 1;
  private static final int MAX_ENCODED_BYTES = Hash128.BYTES + 5 * 10;

  boolean exists() {
    return recordSize > 0;
  }

  /** Returns a prefix followed by the header of {@code record}, which may be just the header. */
  static Bytes encode(Bytes prefix, Bytes record, int recordSize) {
    ByteBuffer out = ByteBuffer.allocate(prefix.size() + MAX_ENCODED_BYTES);
    out.put(prefix.array()).put(record.array(), 0, Hash128.BYTES);
    for (int field = Hash128.BYTES; field < KvRecord.HEADER; field += Long.BYTES) {
      putVarint(out, Long.rotateLeft(BigEndianLongs.get(record.array(), field), FLAG_BITS));
    }
    putVarint(out, recordSize);
    return Bytes.wrap(Arrays.copyOf(out.array(), out.position()));
  }

  static RecordHeader decode(Bytes encoded, int prefixSize) {
    byte[] header = new byte[KvRecord.HEADER];
    ByteBuffer in =
        ByteBuffer.wrap(encoded.array()).position(prefixSize).get(header, 0, Hash128.BYTES);
    for (int field = Hash128.BYTES; field < KvRecord.HEADER; field += Long.BYTES) {
      BigEndianLongs.put(header, field, Long.rotateRight(getVarint(in), FLAG_BITS));
    }
    return new RecordHeader(Bytes.wrap(header), (int) getVarint(in));
  }

  private static void putVarint(ByteBuffer out, long value) {
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }

  private static long getVarint(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = in.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
