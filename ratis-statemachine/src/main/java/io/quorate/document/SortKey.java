package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.Value;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * The position of a document in a sort order or a field index.
 *
 * <p>A value is encoded as its type, its content and a zero byte, so that byte order matches {@link
 * MetadataValueOrder}. Indexes and sorts share this encoding, so an index has exactly the order of
 * a sort.
 *
 * @param value the encoded value, or empty if documents are ordered by ID alone
 */
record SortKey(Bytes value, Bytes id) {
  /** Stands for the value of a document that has none, and is lower than all values. */
  static final Bytes MISSING = Bytes.wrap(new byte[] {0, 0});

  /** Stands for the values of a document that has too many to index. */
  static final Bytes OVERFLOW = Bytes.wrap(new byte[] {5, 0});

  /** A byte that is higher than every ID, because it never occurs in UTF-8. */
  static final Bytes AFTER_IDS = Bytes.wrap(new byte[] {(byte) 0xff});

  /** The number of leading code points of a string that are sorted and indexed. */
  private static final int MAX_CODE_POINTS = 256;

  /** Encodes the value by which a document is sorted, given all of its values in the field. */
  static Bytes encodeFirst(List<Value> values) {
    return values.isEmpty() ? MISSING : encode(values.getFirst());
  }

  static Bytes encode(Value value) {
    return Bytes.wrap(
        switch (value.getKindCase()) {
          case KIND_NOT_SET, LIST, OBJECT -> new byte[] {1, 0};
          case BOOLEAN -> new byte[] {2, (byte) (value.getBoolean() ? 1 : 0), 0};
          case INTEGER -> integer(value.getInteger());
          case NUMBER -> number(value.getNumber(), 0);
          case TEXT -> text(MetadataValueOrder.comparable(value).getText());
        });
  }

  /** Returns whether other strings have the same encoding, because they only differ later. */
  static boolean isAmbiguous(String text) {
    return text.codePointCount(0, text.length()) >= MAX_CODE_POINTS;
  }

  private static byte[] integer(long integer) {
    double rounded = (double) integer;
    // The cast turns 2^63 into 2^63 - 1.
    return number(rounded, integer - (long) rounded - (rounded == 0x1p63 ? 1 : 0));
  }

  /** Encodes the nearest double and the remainder, which is at most 512 for a 64-bit integer. */
  private static byte[] number(double rounded, long remainder) {
    long bits = Double.doubleToLongBits(rounded + 0.0);
    return ByteBuffer.allocate(12)
        .put((byte) 3)
        .putLong(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE)
        .putShort((short) (remainder + 512))
        .array();
  }

  /** Encodes a string. An embedded zero byte is escaped by appending 0xff. */
  private static byte[] text(String text) {
    int length = isAmbiguous(text) ? text.offsetByCodePoints(0, MAX_CODE_POINTS) : text.length();
    byte[] bytes = Bytes.utf8(text.substring(0, length)).array();
    var encoded = ByteBuffer.allocate(2 * bytes.length + 2);
    encoded.put((byte) 4);
    for (byte next : bytes) {
      encoded.put(next);
      if (next == 0) {
        encoded.put((byte) 0xff);
      }
    }
    return Arrays.copyOf(encoded.array(), encoded.position() + 1);
  }
}
