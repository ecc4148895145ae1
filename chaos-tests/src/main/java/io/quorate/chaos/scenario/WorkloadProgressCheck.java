package io.quorate.chaos.scenario;

import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks that every workload completes a minimum number of operations during an observation window,
 * such as while a fault is active. The window starts when this object is created.
 *
 * <p>Only successful operations count; see {@link WorkloadRunner#succeeded}.
 */
final class WorkloadProgressCheck {
  private final Cluster cluster;
  private final int minOperations;
  private final long opened = System.nanoTime();
  private final Map<WorkloadRunner, Long> initialCounts = new LinkedHashMap<>();

  /**
   * Starts counting the workloads' successful operations.
   *
   * @param minOperations the minimum number of successful operations per workload; see {@link
   *     Scenario}
   */
  WorkloadProgressCheck(List<WorkloadRunner> workerGroups, Cluster cluster, int minOperations) {
    this.cluster = cluster;
    this.minOperations = minOperations;
    workerGroups.forEach(workers -> initialCounts.put(workers, workers.succeeded()));
  }

  /**
   * Blocks until {@code minDuration} has passed since this object was created and every workload
   * has completed its minimum number of operations. Returns a summary of the operation counts.
   *
   * @throws AssertionError if too few operations have succeeded after a minute, because a fault
   *     without concurrent operations tests nothing
   */
  String await(Duration minDuration) {
    Supplier<String> state =
        () ->
            "too few operations succeeded for the run to be meaningful: "
                + this
                + "; "
                + cluster.describe();
    Await.until(
        minOperations
            + " operations of each workload succeed and at least "
            + minDuration.toMillis()
            + " ms have passed",
        Cluster.TIMEOUT,
        () -> System.nanoTime() - opened >= minDuration.toNanos() && hasEnoughProgress(),
        state);
    return toString();
  }

  private boolean hasEnoughProgress() {
    return initialCounts.keySet().stream()
        .allMatch(workers -> progress(workers) >= workers.workload().minOperations(minOperations));
  }

  private long progress(WorkloadRunner workers) {
    return workers.succeeded() - initialCounts.getOrDefault(workers, 0L);
  }

  @Override
  public String toString() {
    var all =
        initialCounts.keySet().stream()
            .map(workers -> workers.name() + "=" + progress(workers))
            .collect(Collectors.joining(", "));
    var seconds = (System.nanoTime() - opened) / 1e9;
    return "%.1f s, %s".formatted(seconds, all);
  }
}
