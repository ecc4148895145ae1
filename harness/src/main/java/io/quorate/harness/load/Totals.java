package io.quorate.harness.load;

import java.util.HashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Intervals added up. Not for several threads. */
final class Totals {
  private final PerKind<Histogram> latencies = PerKind.each(LoadRecorder::histogram);
  private final Map<FailureCategory, Long> failures = new HashMap<>();
  private long notSent;
  private long nanos;

  void add(Interval interval) {
    latencies.put().add(interval.latencies().put());
    latencies.get().add(interval.latencies().get());
    interval.failures().forEach((failed, count) -> failures.merge(failed, count, Long::sum));
    notSent += interval.notSent();
    nanos += interval.nanos();
  }

  /** Of operations that succeeded. */
  Histogram latencies(OperationKind kind) {
    return latencies.of(kind);
  }

  /** How many succeeded. */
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
