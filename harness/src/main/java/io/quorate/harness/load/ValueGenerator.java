package io.quorate.harness.load;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Supplies varied, incompressible values of a fixed size. Values are slices of a pool of random
 * bytes, because generating new bytes for each put would cost more than the put itself.
 * Thread-safe.
 */
final class ValueGenerator {
  /**
   * The range of offsets at which a value can start in the pool of random bytes. The range is small
   * so that the pool fits in the CPU cache alongside other data.
   */
  private static final int SPREAD_BYTES = 128 << 10;

  private final byte[] pool;
  private final int size;

  ValueGenerator(int size, SplittableRandom random) {
    this.size = size;
    pool = new byte[size + SPREAD_BYTES];
    random.nextBytes(pool);
  }

  byte[] next(SplittableRandom random) {
    var from = random.nextInt(SPREAD_BYTES);
    return Arrays.copyOfRange(pool, from, from + size);
  }
}
