package io.quorate.chaos;

import java.util.SplittableRandom;

/**
 * The seed of all random choices in the tests. The tests print the seed; pass it as {@code
 * -Dquorate.seed=N} to repeat the same choices.
 */
public final class TestSeed {
  private static final long VALUE = Long.getLong("quorate.seed", System.nanoTime() & 0xFFFF_FFFFL);

  private TestSeed() {}

  /** Returns the seed, for callers that derive their own random generators. */
  public static long value() {
    return VALUE;
  }

  /**
   * Returns a random generator for the test {@code name}. Its sequence depends only on the seed and
   * the name, not on which other tests run.
   */
  public static SplittableRandom random(String name) {
    TestLog.line("%s: seed %d (reproduce with -Dquorate.seed=%d)", name, VALUE, VALUE);
    return new SplittableRandom(VALUE * 31 + name.hashCode());
  }
}
