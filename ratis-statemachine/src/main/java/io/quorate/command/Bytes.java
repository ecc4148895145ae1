package io.quorate.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * An immutable byte string, compared lexicographically as unsigned bytes like RocksDB keys.
 * Wrapping an array transfers ownership: the array must not be modified afterward.
 */
public final class Bytes implements Comparable<Bytes> {
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Wraps the array without copying it. The caller must not modify the array afterward. */
  public static Bytes wrap(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array);
  }

  public static Bytes copyOf(ByteString bytes) {
    return wrap(bytes.toByteArray());
  }

  public static Bytes utf8(String text) {
    return wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the backing array, which the caller must not modify. */
  public byte[] array() {
    return array;
  }

  /** Wraps the bytes without copying them, which is safe because both types are immutable. */
  public ByteString toByteString() {
    return UnsafeByteOperations.unsafeWrap(array);
  }

  public int size() {
    return array.length;
  }

  public boolean isEmpty() {
    return array.length == 0;
  }

  public boolean startsWith(Bytes prefix) {
    return array.length >= prefix.array.length
        && Arrays.equals(array, 0, prefix.array.length, prefix.array, 0, prefix.array.length);
  }

  /** Returns these bytes followed by the given bytes. */
  public Bytes concat(Bytes suffix) {
    byte[] joined = Arrays.copyOf(array, array.length + suffix.array.length);
    System.arraycopy(suffix.array, 0, joined, array.length, suffix.array.length);
    return wrap(joined);
  }

  /** Returns the smallest key that is greater than this one. */
  public Bytes successor() {
    return wrap(Arrays.copyOf(array, array.length + 1));
  }

  /** Returns up to {@code length} leading bytes. */
  public Bytes head(int length) {
    return array.length <= length ? this : wrap(Arrays.copyOf(array, length));
  }

  /** Returns a copy without the first {@code offset} bytes. */
  public Bytes from(int offset) {
    return wrap(Arrays.copyOfRange(array, offset, array.length));
  }

  /** Decodes the bytes as UTF-8. */
  public String utf8() {
    return new String(array, StandardCharsets.UTF_8);
  }

  /**
   * Returns the smallest key that is greater than every key with this prefix, or empty if there is
   * no such key because all bytes are 0xff.
   */
  public Bytes prefixEnd() {
    for (int i = array.length - 1; i >= 0; i--) {
      if (array[i] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(array, i + 1);
        end[i]++;
        return wrap(end);
      }
    }
    return EMPTY;
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }

  /**
   * Formats at most the first 64 bytes, as text if they are printable ASCII and in hexadecimal
   * otherwise.
   */
  @Override
  public String toString() {
    int shown = Math.min(array.length, 64);
    for (int i = 0; i < shown; i++) {
      if (array[i] < 0x20 || array[i] > 0x7e) {
        return "0x" + HexFormat.of().formatHex(array, 0, shown) + (shown < array.length ? "…" : "");
      }
    }
    return new String(array, 0, shown, StandardCharsets.US_ASCII)
        + (shown < array.length ? "…" : "");
  }
}
