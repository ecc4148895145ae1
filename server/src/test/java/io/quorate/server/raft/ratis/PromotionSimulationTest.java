package io.quorate.server.raft.ratis;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * The server's own take-overs in random orders of events: writes, changes of the rule, cut links,
 * crashes, wiped nodes, and two drivers that take turns and stop after any step. Each transition
 * must pass the guards of the model. Unless a loss is accepted, nothing that was acknowledged may
 * be missing and nothing that was applied may vanish. There is always a way out.
 */
class PromotionSimulationTest {
  private static final int RUNS =
      Integer.getInteger("quorate.rounds", Boolean.getBoolean("quorate.full") ? 1000 : 30);

  private static final int AT_ONCE = 32;
  private static final int STEPS = 80;

  private final Map<String, Integer> counts = new ConcurrentSkipListMap<>();

  @TempDir(factory = InMemory.class)
  private Path folder;

  /** Where there is such a place: nodes write their promises with an fsync. */
  static final class InMemory implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      Path memory = Path.of("/dev/shm");
      return Files.isWritable(memory)
          ? Files.createTempDirectory(memory, "played")
          : Files.createTempDirectory("played");
    }
  }

  @Test
  void eachTransitionIsAllowedAndNothingAcknowledgedIsLost() throws Exception {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("seed " + seed + " (repeat with -Dquorate.seed=" + seed + ")");
    try (var threads = Executors.newFixedThreadPool(AT_ONCE)) {
      var runs =
          IntStream.range(0, RUNS).mapToObj(run -> threads.submit(() -> play(seed + run))).toList();
      for (Future<?> run : runs) {
        run.get();
      }
      System.out.println(RUNS + " runs: " + counts);
    }
  }

  private void play(long seed) {
    Path own = folder.resolve(Long.toString(seed));
    try (var cluster = new SimulatedCluster(own, new SplittableRandom(seed))) {
      try {
        for (int step = 0; step < STEPS; step++) {
          cluster.step();
        }
        cluster.recover();
        cluster.counts.forEach((event, count) -> counts.merge(event, count, Integer::sum));
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed + ": " + failure + "\n" + cluster, failure);
      }
    }
    try {
      DurableFiles.deleteTree(own);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
