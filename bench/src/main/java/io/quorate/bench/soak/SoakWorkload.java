package io.quorate.bench.soak;

import io.quorate.client.Bytes;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * One access pattern of the soak test. A workload knows what the cluster must contain, because its
 * calls are retried for longer than a failover takes, and any call that still fails ends the test.
 * One thread at a time uses it.
 */
interface SoakWorkload {
  int VALUE_BYTES = 256;

  /** Returns the mean time between the starts of two steps, at a {@linkplain Pacer speed} of 1. */
  Duration period();

  /** Writes the live data, whose amount the steps keep constant. */
  default void load() {}

  /**
   * Performs one step.
   *
   * @throws AssertionError if a result contradicts the acknowledged writes
   */
  void step() throws Exception;

  /**
   * Checks the data after the last step.
   *
   * @throws AssertionError if it contradicts the acknowledged writes
   */
  default void verify() {}

  /** Returns the incompressible value that belongs to a number. */
  static Bytes value(long number) {
    var bytes = new byte[VALUE_BYTES];
    new SplittableRandom(number).nextBytes(bytes);
    return Bytes.of(bytes);
  }

  static void requireEqual(@Nullable Object expected, @Nullable Object found, String subject) {
    if (!Objects.equals(expected, found)) {
      throw new AssertionError("%s: expected %s, but found %s".formatted(subject, expected, found));
    }
  }
}
