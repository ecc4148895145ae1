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
 * An interval, starting at construction, in which every workload must complete a minimum number of
 * operations.
 *
 * <p>Only successful operations count; see {@link WorkloadRunner#succeeded}.
 */
final class ProgressWindow {
  private final Cluster cluster;
  private final int minOperations;
  private final long opened = System.nanoTime();
  private final Map<WorkloadRunner, Long> initialCounts = new LinkedHashMap<>();

  /**
   * Opens the window.
   *
   * @param minOperations the minimum number of successful operations per workload; see {@link
   *     Scenario}
   */
  ProgressWindow(List<WorkloadRunner> workerGroups, Cluster cluster, int minOperations) {
    this.cluster = cluster;
    this.minOperations = minOperations;
    workerGroups.forEach(workers -> initialCounts.put(workers, workers.succeeded()));
  }

  /**
   * Blocks until the window has been open for {@code minDuration} and every workload has made
   * enough progress. Returns a summary of the progress.
   *
   * @throws AssertionError if progress is insufficient after a minute, since a fault without
   *     concurrent operations tests nothing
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
