package io.quorate.history;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Encodes byte strings as text for a history file, so that different bytes have different
 * encodings. Thread-safe.
 *
 * <p>Valid UTF-8 is written unchanged. Other bytes, and text that starts with {@code 0x} or {@code
 * #}, are written as {@code 0x} followed by hexadecimal digits. Large or secret values are written
 * as {@code #} followed by 128 bits of their SHA-256 hash.
 */
public final class BytesEncoder {
  private static final int DIGEST_BYTES = 16;

  private BytesEncoder() {}

  public static String of(byte[] bytes) {
    try {
      var text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      if (!text.startsWith("0x") && !text.startsWith("#")) {
        return text;
      }
    } catch (CharacterCodingException e) {
      // The bytes are not valid UTF-8, so they are encoded as hexadecimal below.
    }
    return "0x" + HexFormat.of().formatHex(bytes);
  }

  public static String hashOf(byte[] bytes) {
    try {
      var digest = MessageDigest.getInstance("SHA-256").digest(bytes);
      return "#" + HexFormat.of().formatHex(digest, 0, DIGEST_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("SHA-256 is unavailable, although every JDK must provide it", e);
    }
  }

  /** Compares two encoded strings by the unsigned order of the bytes that they encode. */
  public static int compare(String a, String b) {
    return Arrays.compareUnsigned(bytes(a), bytes(b));
  }

  private static byte[] bytes(String text) {
    if (text.startsWith("0x")) {
      try {
        return HexFormat.of().parseHex(text, 2, text.length());
      } catch (IllegalArgumentException e) {
        // The text is not valid hexadecimal, so treat it as literal text from a handwritten
        // history.
      }
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
