package io.quorate.bench.search;

import io.quorate.chaos.Await;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects when a store has finished building its vector index in the background, by waiting for the
 * store's CPU usage to drop. The background work includes merging index segments and checking that
 * every vector is reachable in the HNSW graph.
 */
final class IndexBuildWaiter {
  /**
   * The period over which CPU usage is averaged. The period is longer than the pauses in the
   * server's background indexing, so that a pause is not mistaken for completion.
   */
  private static final Duration WINDOW = Duration.ofSeconds(8);

  /**
   * The CPU usage, in cores, below which a store counts as idle. An indexing thread uses a full
   * core.
   */
  private static final double IDLE_THRESHOLD = 0.6;

  private IndexBuildWaiter() {}

  /**
   * Blocks until the server's CPU usage drops below the idle threshold. {@code cpu} supplies the
   * server's cumulative CPU time in nanoseconds.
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
