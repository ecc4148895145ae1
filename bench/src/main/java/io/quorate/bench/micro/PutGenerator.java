package io.quorate.bench.micro;

import io.quorate.command.Bytes;
import io.quorate.command.KvOperation;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Generates puts of 256 random bytes to 100,000 uniformly chosen 16-byte keys. The sequence is the
 * same in every run.
 */
final class PutGenerator {
  static final int KEYS = 100_000;
  private static final int VALUE_BYTES = 256;
  private static final long SEED = 1;

  /**
   * The number of distinct values to put. All of them fit in the CPU cache, which is realistic
   * because a server has just read each value from a socket.
   */
  private static final int VALUES = 1_024;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final Bytes[] keys = new Bytes[KEYS];
  private final Bytes[] values = new Bytes[VALUES];

  PutGenerator() {
    Arrays.setAll(keys, i -> Bytes.utf8("bench/%010d".formatted(i)));
    Arrays.setAll(values, i -> value());
  }

  private Bytes value() {
    var bytes = new byte[VALUE_BYTES];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }

  KvOperation.Put next() {
    return to(random.nextInt(KEYS));
  }

  /** Returns a put to the key with the given number. */
  KvOperation.Put to(int key) {
    return new KvOperation.Put(keys[key], values[random.nextInt(VALUES)]);
  }
}
