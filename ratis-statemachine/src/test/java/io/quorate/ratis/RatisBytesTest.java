package io.quorate.ratis;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class RatisBytesTest {
  private static byte[] read(ByteString bytes) {
    return RatisBytes.read(
        bytes, (array, offset, length) -> Arrays.copyOfRange(array, offset, offset + length));
  }

  @Test
  void readsContiguousBytesWithoutCopying() {
    byte[] bytes = "one two three".getBytes(java.nio.charset.StandardCharsets.US_ASCII);
    assertSame(bytes, RatisBytes.read(RatisBytes.wrap(bytes), (array, offset, length) -> array));
    assertArrayEquals(
        "two".getBytes(java.nio.charset.StandardCharsets.US_ASCII),
        read(RatisBytes.wrap(bytes).substring(4, 7)));
    assertArrayEquals(new byte[0], read(ByteString.EMPTY));
  }

  @Test
  void readsNonContiguousBytes() {
    byte[] parts = new byte[3000];
    new java.util.Random(1).nextBytes(parts);
    ByteString rope =
        ByteString.copyFrom(parts, 0, 1000).concat(ByteString.copyFrom(parts, 1000, 2000));
    assertArrayEquals(parts, read(rope));
  }
}
