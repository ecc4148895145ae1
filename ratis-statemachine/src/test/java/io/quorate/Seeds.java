package io.quorate;

import io.quorate.testing.TestSeed;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Runs a randomized test with consecutive seeds, starting at {@code -Dquorate.seed} or at a random
 * seed.
 */
public final class Seeds {
  private Seeds() {}

  /** A randomized test that takes all of its random choices from the given generator. */
  public interface Property {
    void check(Random random) throws Exception;
  }

  public static void check(int runs, Property property) {
    long first = TestSeed.value();
    for (int i = 0; i < Integer.getInteger("quorate.runs", runs); i++) {
      run(first + i, property);
    }
  }

  private static void run(long seed, Property property) {
    try {
      property.check(new Random(new SplittableRandom(seed).nextLong()));
    } catch (Throwable e) {
      throw new AssertionError("repeat with -Dquorate.seed=" + seed + ": " + e, e);
    }
  }
}
