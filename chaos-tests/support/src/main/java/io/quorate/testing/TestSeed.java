package io.quorate.testing;

import java.util.SplittableRandom;

/**
 * The seed of all random choices in the tests. It is the value of {@code -Dquorate.seed} if that is
 * a number, and random otherwise. Each use prints it, so that it appears in the test's report.
 */
public final class TestSeed {
  private static final long VALUE = Long.getLong("quorate.seed", System.nanoTime() & 0xFFFF_FFFFL);

  private TestSeed() {}

  /** Returns the seed, for callers that derive their own random generators. */
  public static long value() {
    System.out.println("To repeat the random choices, use -Dquorate.seed=" + VALUE);
    return VALUE;
  }

  /**
   * Returns a random generator for the test {@code name}. Its sequence depends only on the seed and
   * the name, not on which other tests run.
   */
  public static SplittableRandom random(String name) {
    return new SplittableRandom(value() * 31 + name.hashCode());
  }
}
