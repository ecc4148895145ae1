package io.quorate.chaos.load;

import java.util.SplittableRandom;
import java.util.function.UnaryOperator;

/**
 * Derives the value for a key: the key itself, followed by incompressible pseudorandom text seeded
 * by the key.
 */
record Payload(int bytes) implements UnaryOperator<String> {
  private static final char[] LETTERS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".toCharArray();
  private static final int LETTERS_PER_DRAW = 10;
  private static final int LETTER_BITS = 6;

  @Override
  public String apply(String key) {
    var random = new SplittableRandom(key.hashCode());
    var text = new StringBuilder(key.length() + 1 + bytes).append(key).append(' ');
    while (text.length() < key.length() + 1 + bytes) {
      var bits = random.nextLong();
      for (var i = 0; i < LETTERS_PER_DRAW; i++) {
        text.append(LETTERS[(int) (bits & (LETTERS.length - 1))]);
        bits >>>= LETTER_BITS;
      }
    }
    return text.toString();
  }
}
