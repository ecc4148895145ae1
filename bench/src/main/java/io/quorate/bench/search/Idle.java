package io.quorate.bench.search;

import io.quorate.chaos.Await;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Tells when indexes have been made, merged and searched for lone vectors. */
final class Idle {
  /** Longer than an index rests between two steps. */
  private static final Duration WINDOW = Duration.ofSeconds(8);

  /** Of a processor; a thread that indexes takes a whole one. */
  private static final double SHARE = 0.6;

  private Idle() {}

  /** Until so little is added to the processor time, in nanoseconds. */
  static void await(LongSupplier cpu) {
    long[] since = {System.nanoTime(), cpu.getAsLong()};
    Await.until(
        "nothing is indexed any more",
        Duration.ofHours(2),
        () -> {
          var passed = System.nanoTime() - since[0];
          if (passed < WINDOW.toNanos()) {
            return false;
          }
          var used = cpu.getAsLong() - since[1];
          since[0] += passed;
          since[1] += used;
          return used < SHARE * passed;
        },
        () -> "");
  }
}
