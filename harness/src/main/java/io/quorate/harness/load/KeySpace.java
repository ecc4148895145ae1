package io.quorate.harness.load;

import java.nio.charset.StandardCharsets;

/**
 * The key space of a load test. Each key is a prefix followed by a zero-padded ten-digit number
 * starting at 0, so the keys sort in numeric order and form a contiguous range.
 */
public final class KeySpace {
  public static final int MAX_COUNT = 100_000_000;

  private static final int DIGITS = 10;

  private final byte[] first;
  private final int count;

  public KeySpace(String prefix, int count) {
    if (count < 1 || count > MAX_COUNT) {
      throw new IllegalArgumentException(
          "key count must be between 1 and %,d; found %,d".formatted(MAX_COUNT, count));
    }
    this.first = (prefix + "0".repeat(DIGITS)).getBytes(StandardCharsets.UTF_8);
    this.count = count;
  }

  public int count() {
    return count;
  }

  /**
   * Returns the key with the given number as a new array. {@code key(count())} is the exclusive
   * upper bound of the key range.
   */
  public byte[] key(int number) {
    var key = first.clone();
    var rest = number;
    for (var at = key.length - 1; rest > 0; at--) {
      key[at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return key;
  }
}
