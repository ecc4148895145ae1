package io.quorate.bench.search;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/**
 * The measured throughput of a store.
 *
 * @param perCpuSecond the number of calls per second of server CPU time
 */
record ThroughputMeasurement(double perSecond, double perCpuSecond) {
  static final int CALLERS = 8;

  /** The factor by which a warm-up round must exceed all earlier ones to count as a rise. */
  private static final double MIN_RISE = 1.03;

  /** The number of consecutive rounds without a rise that end the warm-up. */
  private static final int STEADY_ROUNDS = 3;

  /** An operation to measure, or background work to wait for. */
  interface Task {
    void run() throws Exception;
  }

  Json.Fields json() {
    return Json.fields().add("per_second", perSecond).add("per_cpu_second", perCpuSecond);
  }

  /** Runs rounds until the calls per CPU second have stopped rising, and returns all of them. */
  static List<ThroughputMeasurement> warmUp(VectorStore store, Duration round, Task call)
      throws Exception {
    var rounds = new ArrayList<ThroughputMeasurement>();
    var best = 0.0;
    var steady = 0;
    while (steady < STEADY_ROUNDS) {
      rounds.add(of(store, round, call));
      var rate = rounds.getLast().perCpuSecond();
      ProgressLog.line("%s: warming up, %,.0f per server CPU second", store.name(), rate);
      steady = rate > MIN_RISE * best ? 0 : steady + 1;
      best = Math.max(best, rate);
    }
    return rounds;
  }

  /** Measures throughput with {@link #CALLERS} threads that call the store in a closed loop. */
  static ThroughputMeasurement of(VectorStore store, Duration time, Task call) throws Exception {
    var cpu = store.cpuNanos();
    var began = System.nanoTime();
    Callable<Integer> caller =
        () -> {
          var count = 0;
          for (; System.nanoTime() - began < time.toNanos(); count++) {
            call.run();
          }
          return count;
        };
    var done = 0;
    try (var callers = Executors.newFixedThreadPool(CALLERS)) {
      for (var future : callers.invokeAll(Collections.nCopies(CALLERS, caller))) {
        done += future.get();
      }
    }
    return new ThroughputMeasurement(
        done * 1e9 / (System.nanoTime() - began), done * 1e9 / (store.cpuNanos() - cpu));
  }
}
