package io.quorate.bench.measurement;

import io.quorate.harness.load.OperationKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Benchmarks two running stores in alternating rounds, so that changes in the machine's speed
 * affect both stores equally.
 */
public final class PairedBenchmark {
  /**
   * The maximum warm-up time in seconds for a store with a native server, such as etcd. A short
   * warm-up is enough, because only the store's Java client needs JIT compilation.
   */
  private static final int CLIENT_WARM_UP_SECONDS = 45;

  /** Identifies the benchmark cases that run the same code, and so share a warm-up. */
  private record WarmUp(Workload workload, OperationKind kind) {}

  private final BenchmarkedStore first;
  private final BenchmarkedStore second;
  private final Durations durations;
  private final Set<WarmUp> warm = new HashSet<>();
  private final Set<WarmUp> firstIsWarm;

  /**
   * The number and duration of the measurements.
   *
   * @param rounds the number of rounds per benchmark case and store
   * @param seconds the duration of one round
   * @param warmUp the warm-up time in seconds, applied to each store once for puts and once for
   *     gets
   */
  public record Durations(int rounds, int seconds, int warmUp) {}

  /** Creates a runner for two stores that were started with {@link #start}. */
  public PairedBenchmark(BenchmarkedStore first, BenchmarkedStore second, Durations durations) {
    this(first, second, durations, new HashSet<>());
  }

  private PairedBenchmark(
      BenchmarkedStore first,
      BenchmarkedStore second,
      Durations durations,
      Set<WarmUp> firstIsWarm) {
    this.firstIsWarm = firstIsWarm;
    this.first = first;
    this.second = second;
    this.durations = durations;
  }

  /**
   * Returns a runner that compares this runner's first store with {@code other}. The first store is
   * not warmed up again.
   */
  public PairedBenchmark against(BenchmarkedStore other) {
    return new PairedBenchmark(first, other, durations, firstIsWarm);
  }

  /**
   * Starts a store and preloads the benchmark keys. The store keeps its data in a subdirectory of
   * {@code directory} that has the store's name.
   */
  public static void start(BenchmarkedStore store, Path directory)
      throws IOException, InterruptedException {
    store.start(directory.resolve(store.name()));
    try (var driver = store.loadDriver(BenchmarkCase.PUT_256)) {
      driver.fill();
    }
    ProgressLog.line("%s %s is running and preloaded", store.name(), store.version());
  }

  /**
   * Measures one benchmark case on both stores. If a round fails, prints a warning and returns the
   * rounds completed so far.
   */
  public CaseMeasurement measure(BenchmarkCase row) throws InterruptedException {
    var firstRounds = new ArrayList<BenchmarkRoundResult>();
    var secondRounds = new ArrayList<BenchmarkRoundResult>();
    return new CaseMeasurement(
        row, firstRounds, secondRounds, tryMeasure(row, firstRounds, secondRounds));
  }

  private @Nullable String tryMeasure(
      BenchmarkCase row,
      List<BenchmarkRoundResult> firstRounds,
      List<BenchmarkRoundResult> secondRounds)
      throws InterruptedException {
    try {
      requireAlive();
      measure(row, firstRounds, secondRounds);
      return null;
    } catch (IOException | RuntimeException | AssertionError e) {
      ProgressLog.warn("SKIPPING %s for %s and %s: %s", row, first.name(), second.name(), e);
      return e.toString();
    }
  }

  private void measure(
      BenchmarkCase row,
      List<BenchmarkRoundResult> firstRounds,
      List<BenchmarkRoundResult> secondRounds)
      throws IOException, InterruptedException {
    try (var firstDriver = first.loadDriver(row);
        var secondDriver = second.loadDriver(row)) {
      warmUp(row, firstDriver, secondDriver);
      for (var number = 1; number <= durations.rounds(); number++) {
        firstRounds.add(measure(first, second, firstDriver, number));
        secondRounds.add(measure(second, first, secondDriver, number));
        ProgressLog.line(
            "%s, round %d of %d: %s %,.0f/s, %s %,.0f/s",
            row,
            number,
            durations.rounds(),
            first.name(),
            firstRounds.getLast().opsPerSecond(),
            second.name(),
            secondRounds.getLast().opsPerSecond());
      }
    }
  }

  /**
   * Warms up both stores for the first case of its kind, so that the measured code is JIT-compiled.
   */
  private void warmUp(BenchmarkCase row, LoadDriver firstDriver, LoadDriver secondDriver)
      throws IOException, InterruptedException {
    var code = new WarmUp(row.workload(), row.work().kind());
    if (!warm.add(code) || durations.warmUp() == 0) return;
    if (firstIsWarm.add(code)) warmUp(row, firstDriver, first, second);
    warmUp(row, secondDriver, second, first);
  }

  private void warmUp(
      BenchmarkCase row, LoadDriver driver, BenchmarkedStore store, BenchmarkedStore waiting)
      throws IOException, InterruptedException {
    var seconds =
        Math.min(
            durations.warmUp(), store.isJitCompiled() ? Integer.MAX_VALUE : CLIENT_WARM_UP_SECONDS);
    ProgressLog.line("warm-up of %s, %s: %d s", row, store.name(), seconds);
    var _ = driver.measure(0, seconds, store.processes(), waiting.processes());
  }

  private BenchmarkRoundResult measure(
      BenchmarkedStore measured, BenchmarkedStore waiting, LoadDriver driver, int number)
      throws IOException, InterruptedException {
    requireAlive();
    return driver.measure(number, durations.seconds(), measured.processes(), waiting.processes());
  }

  private void requireAlive() {
    first.requireAlive();
    second.requireAlive();
  }
}
