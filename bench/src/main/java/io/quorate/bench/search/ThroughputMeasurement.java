package io.quorate.bench.search;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/**
 * The measured throughput of a store.
 *
 * @param perCpuSecond the number of calls per second of server CPU time
 */
record ThroughputMeasurement(double perSecond, double perCpuSecond) {
  static final int CALLERS = 8;

  /** An operation to measure, or background work to wait for. */
  interface Task {
    void run() throws Exception;
  }

  Json.Fields json() {
    return Json.fields().add("per_second", perSecond).add("per_cpu_second", perCpuSecond);
  }

  /** Calls the store until its calls per CPU second have stopped rising. */
  static WarmUp warmUp(VectorStore store, int minSeconds, Task call) throws Exception {
    ProgressLog.line("%s: warming up for at least %d s", store.name(), minSeconds);
    var warmUp = new WarmUp(minSeconds);
    while (!warmUp.isDone()) {
      warmUp.add(of(store, Duration.ofSeconds(WarmUp.INTERVAL_SECONDS), call).perCpuSecond());
    }
    ProgressLog.line("%s: warm-up, per server CPU second: %s", store.name(), warmUp);
    return warmUp;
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
