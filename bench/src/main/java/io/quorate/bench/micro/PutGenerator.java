package io.quorate.bench.micro;

import com.google.protobuf.ByteString;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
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
  private final ByteString[] keys = new ByteString[KEYS];
  private final ByteString[] values = new ByteString[VALUES];

  PutGenerator() {
    Arrays.setAll(keys, i -> ByteString.copyFromUtf8("bench/%010d".formatted(i)));
    Arrays.setAll(values, i -> value());
  }

  private ByteString value() {
    var bytes = new byte[VALUE_BYTES];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  ClientOperation next() {
    return to(random.nextInt(KEYS));
  }

  /** Returns a put to the key with the given number. */
  ClientOperation to(int key) {
    var put = Put.newBuilder().setKey(keys[key]).setValue(values[random.nextInt(VALUES)]);
    return new ClientOperation(Operation.newBuilder().setPut(put).build());
  }
}
