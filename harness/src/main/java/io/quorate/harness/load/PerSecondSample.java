package io.quorate.harness.load;

import io.quorate.harness.load.LoadRecorder.IntervalResults;
import java.util.Optional;

/**
 * The statistics for one second of a load test.
 *
 * @param number the position of this second in the run, starting at 1 and including the warm-up
 * @param seconds the actual length of the sampling interval
 * @param operations the number of successful operations
 * @param latency the latency of the successful operations, or empty if there were none
 */
public record PerSecondSample(
    int number,
    boolean warmUp,
    double seconds,
    long operations,
    long errors,
    long notSent,
    Optional<LatencySummary> latency) {

  static PerSecondSample of(int number, boolean warmUp, IntervalResults interval) {
    return new PerSecondSample(
        number,
        warmUp,
        interval.nanos() / 1e9,
        interval.operations(),
        interval.errors(),
        interval.notSent(),
        LatencySummary.of(interval.latencies().put(), interval.latencies().get()));
  }

  public double opsPerSecond() {
    return seconds > 0 ? operations / seconds : 0;
  }
}
