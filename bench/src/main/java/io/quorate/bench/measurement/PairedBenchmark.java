package io.quorate.bench.measurement;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
  private static final int CLIENT_WARM_UP_SECONDS = 15;

  /** Identifies the benchmark cases that run the same code, and so share a warm-up. */
  private record CodePath(Workload workload, OperationType operation) {}

  private final BenchmarkedStore first;
  private final BenchmarkedStore second;
  private final Durations durations;

  // For each store, the number of keys with which each code path was last warmed up.
  private final Map<CodePath, Integer> firstWarmUps;
  private final Map<CodePath, Integer> secondWarmUps = new HashMap<>();

  /**
   * The number and duration of the measurements.
   *
   * @param rounds the number of rounds per benchmark case and store
   * @param seconds the duration of one round
   * @param warmUp the warm-up time in seconds, applied to each store once for each type of
   *     operation. Each further key count adds a third of it, to fill the caches.
   */
  public record Durations(int rounds, int seconds, int warmUp) {}

  /** Creates a runner for two stores that are running. */
  public PairedBenchmark(BenchmarkedStore first, BenchmarkedStore second, Durations durations) {
    this(first, second, durations, new HashMap<>());
  }

  private PairedBenchmark(
      BenchmarkedStore first,
      BenchmarkedStore second,
      Durations durations,
      Map<CodePath, Integer> firstWarmUps) {
    this.firstWarmUps = firstWarmUps;
    this.first = first;
    this.second = second;
    this.durations = durations;
  }

  /**
   * Returns a runner that compares this runner's first store with {@code other}. The first store is
   * not warmed up again.
   */
  public PairedBenchmark against(BenchmarkedStore other) {
    return new PairedBenchmark(first, other, durations, firstWarmUps);
  }

  /** Grows a store from {@code from} to {@code to} keys. */
  public static void load(BenchmarkedStore store, int from, int to)
      throws IOException, InterruptedException {
    if (from >= to) return;
    ProgressLog.line("%s: loading up to %,d keys", store.name(), to);
    var began = System.nanoTime();
    store.load(from, to);
    ProgressLog.line("%s: loaded in %.0f s", store.name(), (System.nanoTime() - began) / 1e9);
  }

  /**
   * Measures one benchmark case on both stores. If a round fails, prints a warning and returns the
   * rounds completed so far.
   */
  public CaseMeasurement measure(BenchmarkCase row, KeySet keys) throws InterruptedException {
    var firstRounds = new ArrayList<BenchmarkRoundResult>();
    var secondRounds = new ArrayList<BenchmarkRoundResult>();
    return new CaseMeasurement(
        row, keys, firstRounds, secondRounds, tryMeasure(row, keys, firstRounds, secondRounds));
  }

  private @Nullable String tryMeasure(
      BenchmarkCase row,
      KeySet keys,
      List<BenchmarkRoundResult> firstRounds,
      List<BenchmarkRoundResult> secondRounds)
      throws InterruptedException {
    try {
      requireAlive();
      measure(row, keys, firstRounds, secondRounds);
      return null;
    } catch (IOException | RuntimeException | AssertionError e) {
      ProgressLog.warn("SKIPPING %s for %s and %s: %s", row, first.name(), second.name(), e);
      return e.toString();
    }
  }

  private void measure(
      BenchmarkCase row,
      KeySet keys,
      List<BenchmarkRoundResult> firstRounds,
      List<BenchmarkRoundResult> secondRounds)
      throws IOException, InterruptedException {
    try (var firstDriver = first.loadDriver(row, keys);
        var secondDriver = second.loadDriver(row, keys)) {
      warmUp(row, keys, firstDriver, first, second);
      warmUp(row, keys, secondDriver, second, first);
      for (var number = 1; number <= durations.rounds(); number++) {
        firstRounds.add(measure(first, second, firstDriver, number));
        secondRounds.add(measure(second, first, secondDriver, number));
        ProgressLog.line(
            "%s, %s, round %d of %d: %s %,.0f/s, %s %,.0f/s",
            row,
            keys,
            number,
            durations.rounds(),
            first.name(),
            firstRounds.getLast().opsPerSecond(),
            second.name(),
            secondRounds.getLast().opsPerSecond());
      }
    }
  }

  /** Warms up a store, unless it has already run the same code with the same number of keys. */
  private void warmUp(
      BenchmarkCase row,
      KeySet keys,
      LoadDriver driver,
      BenchmarkedStore store,
      BenchmarkedStore waiting)
      throws IOException, InterruptedException {
    var warmUps = store.equals(first) ? firstWarmUps : secondWarmUps;
    var previous = warmUps.put(new CodePath(row.workload(), row.work()), keys.count());
    if (previous != null && previous == keys.count()) return;
    var seconds = previous == null ? durations.warmUp() : durations.warmUp() / 3;
    if (!store.isJitCompiled()) seconds = Math.min(seconds, CLIENT_WARM_UP_SECONDS);
    if (seconds == 0) return;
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
