package io.quorate.store;

import io.quorate.command.Bytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds a RocksDB write batch in its serialized form, so that entire log entries cross into native
 * code in one call instead of key by key. The format is that of RocksDB's write-ahead log and
 * replication ({@code db/write_batch.cc}). It starts with {@code sequence:8 count:4}, both
 * little-endian. Each operation follows as {@code tag:1 family:varint} and then its key and value,
 * each prefixed with a varint length.
 *
 * <p>An operation is identified by a handle that packs its 32-bit offset and 32-bit length, and is
 * valid until {@link #clear}. An instance is reused for successive batches. Not thread-safe.
 */
final class WriteBatchWriter {
  // These record type tags come from RocksDB's db/dbformat.h. They have not changed since RocksDB
  // introduced column families.
  private static final byte DELETE = 0x4;
  private static final byte PUT = 0x5;

  private static final int COUNT_OFFSET = 8;
  private static final int HEADER_BYTES = 12;
  private static final int MAX_VARINT_BYTES = 5;

  /** The maximum buffer size that is retained for the next batch. */
  private static final int MAX_RETAINED_BYTES = 8 << 20;

  private final Map<ColumnFamily, Byte> families = new EnumMap<>(ColumnFamily.class);

  /** The column families, indexed by RocksDB column family ID. */
  private final @Nullable ColumnFamily[] familiesById = new ColumnFamily[1 + Byte.MAX_VALUE];

  private byte[] bytes = new byte[MAX_RETAINED_BYTES / 128];
  private int size;

  /** The offset just past the varint most recently decoded by {@link #readVarint}. */
  private int readOffset;

  /**
   * Creates an empty writer.
   *
   * @param families the RocksDB ID of each column family, which must be at most 127 to fit in a
   *     one-byte varint
   */
  WriteBatchWriter(Map<ColumnFamily, Integer> families) {
    families.forEach((columnFamily, id) -> {
      this.families.put(columnFamily, id.byteValue());
      familiesById[id] = columnFamily;
    });
  }

  /** Appends a put to the batch, and returns a handle that encodes the put's offset and length. */
  long put(ColumnFamily columnFamily, Bytes key, Bytes value) {
    int begin = begin(PUT, columnFamily, key, value.size());
    writeString(value);
    return handle(begin);
  }

  /**
   * Appends a delete to the batch, and returns a handle that encodes the delete's offset and
   * length.
   */
  long delete(ColumnFamily columnFamily, Bytes key) {
    return handle(begin(DELETE, columnFamily, key, 0));
  }

  private long handle(int begin) {
    return (long) begin << Integer.SIZE | (size - begin);
  }

  /** Discards all operations and starts a new batch. */
  void clear() {
    size = 0;
    if (bytes.length > MAX_RETAINED_BYTES) {
      bytes = new byte[MAX_RETAINED_BYTES];
    }
  }

  /** Returns a serialized write batch that contains the given operations in the given order. */
  byte[] toByteArray(long[] handles) {
    int length = HEADER_BYTES;
    for (long handle : handles) {
      length += (int) handle;
    }
    byte[] batch = new byte[length];
    ByteBuffer.wrap(batch).order(ByteOrder.LITTLE_ENDIAN).putInt(COUNT_OFFSET, handles.length);
    int position = HEADER_BYTES;
    for (long handle : handles) {
      System.arraycopy(bytes, offsetOf(handle), batch, position, (int) handle);
      position += (int) handle;
    }
    return batch;
  }

  ColumnFamily columnFamily(long handle) {
    return Objects.requireNonNull(familiesById[bytes[offsetOf(handle) + 1]]);
  }

  /** Returns whether the operation applies to the given column family and key. */
  boolean hasKey(long handle, ColumnFamily columnFamily, Bytes key) {
    int length = readVarint(offsetOf(handle) + 2);
    return columnFamily(handle) == columnFamily
        && Arrays.equals(bytes, readOffset, readOffset + length, key.array(), 0, key.size());
  }

  /**
   * Returns eight bytes of an operation's key, starting at offset {@code offset} and padded with
   * zeros if the key is shorter.
   */
  long keyPart(long handle, int offset) {
    int length = readVarint(offsetOf(handle) + 2);
    int from = readOffset + offset;
    int remaining = length - offset;
    if (remaining >= Long.BYTES) {
      return BigEndianLongs.get(bytes, from);
    }
    long part = 0;
    for (int i = 0; i < remaining; i++) {
      part |= (bytes[from + i] & 0xffL) << (Long.SIZE - Byte.SIZE * (i + 1));
    }
    return part;
  }

  /** Returns the value of a put, or null if the operation is a delete. */
  @Nullable Bytes value(long handle) {
    if (bytes[offsetOf(handle)] == DELETE) {
      return null;
    }
    int key = readVarint(offsetOf(handle) + 2);
    int value = readVarint(readOffset + key);
    return Bytes.wrap(Arrays.copyOfRange(bytes, readOffset, readOffset + value));
  }

  private static int offsetOf(long handle) {
    return (int) (handle >>> Integer.SIZE);
  }

  private int begin(byte tag, ColumnFamily columnFamily, Bytes key, int valueSize) {
    int maxBytes = 2 + 2 * MAX_VARINT_BYTES + key.size() + valueSize;
    if (bytes.length - size < maxBytes) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, Math.addExact(size, maxBytes)));
    }
    int begin = size;
    bytes[size++] = tag;
    bytes[size++] = Objects.requireNonNull(families.get(columnFamily));
    writeString(key);
    return begin;
  }

  private void writeString(Bytes string) {
    writeVarint(string.size());
    System.arraycopy(string.array(), 0, bytes, size, string.size());
    size += string.size();
  }

  private void writeVarint(int value) {
    int rest = value;
    while (rest > 0x7f) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private int readVarint(int from) {
    int value = 0;
    int position = from;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[position++];
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        readOffset = position;
        return value;
      }
    }
  }
}
