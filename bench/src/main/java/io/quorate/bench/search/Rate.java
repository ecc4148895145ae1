package io.quorate.bench.search;

import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/**
 * How many calls a store has answered.
 *
 * @param perCpuSecond of its servers' processor time
 */
record Rate(double perSecond, double perCpuSecond) {
  static final int CALLERS = 8;

  /** What is done, or waited for. */
  interface Task {
    void run() throws Exception;
  }

  /** With {@link #CALLERS} threads, each of which calls again when it has its answer. */
  static Rate of(Vectors store, Duration time, Task call) throws Exception {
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
      for (var each : callers.invokeAll(Collections.nCopies(CALLERS, caller))) {
        done += each.get();
      }
    }
    return new Rate(
        done * 1e9 / (System.nanoTime() - began), done * 1e9 / (store.cpuNanos() - cpu));
  }
}
