package io.quorate.harness.load;

import java.util.Optional;
import org.HdrHistogram.Histogram;

/** Summary statistics of a latency distribution, in nanoseconds. */
public record LatencySummary(
    double mean, long min, long p50, long p90, long p99, long p999, long max) {

  /** Returns the statistics of the merged histograms, or empty if they contain no samples. */
  static Optional<LatencySummary> of(Histogram... parts) {
    var all = LoadRecorder.histogram();
    for (var part : parts) all.add(part);
    if (all.getTotalCount() == 0) return Optional.empty();
    return Optional.of(
        new LatencySummary(
            all.getMean(),
            all.getMinValue(),
            all.getValueAtPercentile(50),
            all.getValueAtPercentile(90),
            all.getValueAtPercentile(99),
            all.getValueAtPercentile(99.9),
            all.getMaxValue()));
  }
}
