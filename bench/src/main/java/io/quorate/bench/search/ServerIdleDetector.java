package io.quorate.bench.search;

import io.quorate.chaos.Await;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects from a store's CPU usage when it has finished all background work on its vector index,
 * including segment merges and the check for vectors that graph searches cannot reach.
 */
final class ServerIdleDetector {
  /** The sampling window. It is longer than the pause between two indexing steps. */
  private static final Duration WINDOW = Duration.ofSeconds(8);

  /**
   * The CPU usage, in cores, below which a store counts as idle. An indexing thread uses a full
   * core.
   */
  private static final double IDLE_THRESHOLD = 0.6;

  private ServerIdleDetector() {}

  /**
   * Blocks until the CPU time that {@code cpu} reports, in nanoseconds, grows more slowly than the
   * idle threshold.
   */
  static void await(LongSupplier cpu) {
    long[] since = {System.nanoTime(), cpu.getAsLong()};
    Await.until(
        "background indexing has finished",
        Duration.ofHours(2),
        () -> {
          var elapsed = System.nanoTime() - since[0];
          if (elapsed < WINDOW.toNanos()) {
            return false;
          }
          var used = cpu.getAsLong() - since[1];
          since[0] += elapsed;
          since[1] += used;
          return used < IDLE_THRESHOLD * elapsed;
        },
        () -> "");
  }
}
