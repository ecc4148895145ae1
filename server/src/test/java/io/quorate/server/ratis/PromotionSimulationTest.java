package io.quorate.server.ratis;

import io.quorate.store.DurableFiles;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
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
 * Runs the production promotion code under random sequences of events: writes, write quorum
 * changes, network partitions, crashes, wiped nodes, and two interleaved coordinators that may stop
 * after any step. Every transition must satisfy the guards of the model. Unless data loss was
 * accepted, no acknowledged or applied write may be lost. The cluster must always be able to
 * recover.
 */
class PromotionSimulationTest {
  private static final int RUNS = Integer.getInteger("quorate.rounds", TestScale.of(30, 1000));

  private static final int PARALLELISM = 32;
  private static final int STEPS = 80;

  private final Map<String, Integer> counts = new ConcurrentSkipListMap<>();

  @TempDir(factory = InMemory.class)
  private Path directory;

  /**
   * Creates the temporary directory in memory if {@code /dev/shm} is available. The simulation
   * would otherwise be slow, because nodes fsync a file in every promotion attempt.
   */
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
  void everyTransitionIsValidAndNoAcknowledgedWriteIsLost() throws Exception {
    long seed = TestSeed.value();
    try (var threads = Executors.newFixedThreadPool(PARALLELISM)) {
      var runs =
          IntStream.range(0, RUNS)
              .mapToObj(run -> threads.submit(() -> simulate(seed + run)))
              .toList();
      for (Future<?> run : runs) {
        run.get();
      }
      System.out.println(RUNS + " runs: " + counts);
    }
  }

  private void simulate(long seed) {
    Path runDirectory = directory.resolve(Long.toString(seed));
    try (var cluster = new SimulatedCluster(runDirectory, new SplittableRandom(seed))) {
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
      DurableFiles.deleteTree(runDirectory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
