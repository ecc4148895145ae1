package io.quorate.harness.load;

import java.util.HashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Accumulates the latencies and failure counts of a load test over several sampling intervals. Not
 * thread-safe.
 */
final class IntervalTotals {
  private final OperationKindMap<Histogram> latencies =
      OperationKindMap.create(LoadRecorder::histogram);
  private final Map<FailureCategory, Long> failures = new HashMap<>();
  private long notSent;
  private long nanos;

  void add(IntervalResults interval) {
    latencies.put().add(interval.latencies().put());
    latencies.get().add(interval.latencies().get());
    interval.failures().forEach((category, count) -> failures.merge(category, count, Long::sum));
    notSent += interval.notSent();
    nanos += interval.nanos();
  }

  /** Returns the latency histogram of the successful operations of one kind. */
  Histogram latencies(OperationKind kind) {
    return latencies.of(kind);
  }

  /** Returns the number of successful operations of one kind. */
  long operations(OperationKind kind) {
    return latencies.of(kind).getTotalCount();
  }

  Map<FailureCategory, Long> failures() {
    return failures;
  }

  long notSent() {
    return notSent;
  }

  long nanos() {
    return nanos;
  }
}
