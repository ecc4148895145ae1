package io.quorate.client;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Holds an immutable byte string. Byte strings are ordered lexicographically as unsigned bytes,
 * which is the order of keys. Thread-safe.
 */
public final class Bytes implements Comparable<Bytes> {
  /** The byte string of length zero. */
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Creates a byte string from a copy of an array. */
  public static Bytes of(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array.clone());
  }

  /**
   * Creates a byte string from a copy of a buffer's remaining bytes.
   *
   * @param buffer the buffer to copy from; its position does not change
   */
  public static Bytes copyOf(ByteBuffer buffer) {
    var copy = new byte[buffer.remaining()];
    buffer.duplicate().get(copy);
    return copy.length == 0 ? EMPTY : new Bytes(copy);
  }

  /** Encodes a string as UTF-8. */
  public static Bytes utf8(String text) {
    return text.isEmpty() ? EMPTY : new Bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  /** {@return the length in bytes} */
  public int size() {
    return array.length;
  }

  /** {@return whether the length is zero} */
  public boolean isEmpty() {
    return array.length == 0;
  }

  /** {@return a copy of the bytes} */
  public byte[] toByteArray() {
    return array.clone();
  }

  /** {@return a read-only view of the bytes, without copying them} */
  public ByteBuffer asByteBuffer() {
    return ByteBuffer.wrap(array).asReadOnlyBuffer();
  }

  /**
   * {@return the bytes decoded as UTF-8} Malformed input becomes the Unicode replacement character.
   */
  public String utf8() {
    return new String(array, StandardCharsets.UTF_8);
  }

  /**
   * Tests whether this byte string starts with a prefix.
   *
   * @return true if the prefix matches, which an empty prefix always does
   */
  public boolean startsWith(Bytes prefix) {
    return array.length >= prefix.array.length
        && Arrays.equals(array, 0, prefix.array.length, prefix.array, 0, prefix.array.length);
  }

  /**
   * Returns the exclusive end of the key range that has this byte string as its prefix.
   *
   * @return the smallest byte string that is greater than every string with this prefix, or {@link
   *     #EMPTY} if there is none. As the end of a range, an empty byte string means no upper bound.
   */
  public Bytes prefixEnd() {
    for (var i = array.length - 1; i >= 0; i--) {
      if (array[i] != (byte) 0xFF) {
        var end = Arrays.copyOf(array, i + 1);
        end[i]++;
        return new Bytes(end);
      }
    }
    return EMPTY;
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }

  /**
   * Returns the bytes as text if they are printable UTF-8, and otherwise as {@code 0x} followed by
   * hexadecimal digits.
   */
  @Override
  public String toString() {
    try {
      CharBuffer text = StandardCharsets.UTF_8.newDecoder().decode(asByteBuffer());
      if (text.chars().noneMatch(Character::isISOControl)) {
        return text.toString();
      }
    } catch (CharacterCodingException e) {
      // The bytes are not valid UTF-8, so fall through and format them as hexadecimal.
    }
    return "0x" + HexFormat.of().formatHex(array);
  }
}
