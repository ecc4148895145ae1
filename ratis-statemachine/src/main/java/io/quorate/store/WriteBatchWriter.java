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
 * A RocksDB write batch in its serialized form, so that whole entries cross into native code at
 * once and not key by key. The form is that of RocksDB's write-ahead log and replication ({@code
 * db/write_batch.cc}): {@code sequence:8 count:4}, both little endian, then of each operation
 * {@code tag:1 family:varint} and its strings, each after its length as a varint.
 *
 * <p>An operation is known by its place, {@code begin:32 length:32}, until {@link #clear}. Used for
 * one batch after the other, by one thread at a time.
 */
final class WriteBatchWriter {
  // db/dbformat.h, ValueType: written in every log since column families exist.
  private static final byte DELETE = 0x4;
  private static final byte PUT = 0x5;

  private static final int COUNT_OFFSET = 8;
  private static final int HEADER = 12;
  private static final int VARINT = 5;

  /** More memory than this is not kept for the next batch. */
  private static final int KEPT_BYTES = 8 << 20;

  private final Map<ColumnFamily, Byte> families = new EnumMap<>(ColumnFamily.class);

  /** By column family. */
  private final @Nullable ColumnFamily[] spaces = new ColumnFamily[1 + Byte.MAX_VALUE];

  private byte[] bytes = new byte[KEPT_BYTES / 128];
  private int size;

  /** Where {@link #readVarint} ended. */
  private int read;

  /**
   * @param families RocksDB's id of each space's column family: up to 127, one byte as a varint
   */
  WriteBatchWriter(Map<ColumnFamily, Integer> families) {
    families.forEach(
        (space, id) -> {
          this.families.put(space, id.byteValue());
          spaces[id] = space;
        });
  }

  /** Returns its place. */
  long put(ColumnFamily space, Bytes key, Bytes value) {
    int begin = begin(PUT, space, key, value.size());
    string(value);
    return place(begin);
  }

  /** Returns its place. */
  long delete(ColumnFamily space, Bytes key) {
    return place(begin(DELETE, space, key, 0));
  }

  private long place(int begin) {
    return (long) begin << Integer.SIZE | (size - begin);
  }

  /** Forgets what was written: a new batch begins. */
  void clear() {
    size = 0;
    if (bytes.length > KEPT_BYTES) {
      bytes = new byte[KEPT_BYTES];
    }
  }

  /** The batch of these operations, in this order. */
  byte[] toByteArray(long[] places) {
    int length = HEADER;
    for (long place : places) {
      length += (int) place;
    }
    byte[] batch = new byte[length];
    ByteBuffer.wrap(batch).order(ByteOrder.LITTLE_ENDIAN).putInt(COUNT_OFFSET, places.length);
    int at = HEADER;
    for (long place : places) {
      System.arraycopy(bytes, beginOf(place), batch, at, (int) place);
      at += (int) place;
    }
    return batch;
  }

  ColumnFamily space(long place) {
    return Objects.requireNonNull(spaces[bytes[beginOf(place) + 1]]);
  }

  /** Whether the operation is of this key. */
  boolean isOf(long place, ColumnFamily space, Bytes key) {
    int length = readVarint(beginOf(place) + 2);
    return space(place) == space
        && Arrays.equals(bytes, read, read + length, key.array(), 0, key.size());
  }

  /** Eight bytes of the key after the first {@code skipped}; those that it lacks are 0. */
  long keyPart(long place, int skipped) {
    int length = readVarint(beginOf(place) + 2);
    int from = read + skipped;
    int left = length - skipped;
    if (left >= Long.BYTES) {
      return Longs.get(bytes, from);
    }
    long part = 0;
    for (int i = 0; i < left; i++) {
      part |= (bytes[from + i] & 0xffL) << (Long.SIZE - Byte.SIZE * (i + 1));
    }
    return part;
  }

  /** What was put; null = it was a deletion. */
  @Nullable Bytes value(long place) {
    if (bytes[beginOf(place)] == DELETE) {
      return null;
    }
    int key = readVarint(beginOf(place) + 2);
    int value = readVarint(read + key);
    return Bytes.wrap(Arrays.copyOfRange(bytes, read, read + value));
  }

  private static int beginOf(long place) {
    return (int) (place >>> Integer.SIZE);
  }

  private int begin(byte tag, ColumnFamily space, Bytes key, int valueSize) {
    int most = 2 + 2 * VARINT + key.size() + valueSize;
    if (bytes.length - size < most) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, Math.addExact(size, most)));
    }
    int begin = size;
    bytes[size++] = tag;
    bytes[size++] = Objects.requireNonNull(families.get(space));
    string(key);
    return begin;
  }

  private void string(Bytes string) {
    varint(string.size());
    System.arraycopy(string.array(), 0, bytes, size, string.size());
    size += string.size();
  }

  private void varint(int value) {
    int rest = value;
    while (rest > 0x7f) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  private int readVarint(int from) {
    int value = 0;
    int at = from;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[at++];
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        read = at;
        return value;
      }
    }
  }
}
