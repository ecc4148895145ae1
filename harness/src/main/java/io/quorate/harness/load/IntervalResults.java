package io.quorate.harness.load;

import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * The results of the operations that completed during one sampling interval.
 *
 * @param latencies the latencies of the successful operations, in nanoseconds
 * @param oldestFailure the earliest start time of any failed operation
 */
record IntervalResults(
    long from,
    long to,
    OperationKindMap<Histogram> latencies,
    Map<FailureCategory, Long> failures,
    long notSent,
    long oldestFailure) {

  long nanos() {
    return to - from;
  }

  /** Returns the number of successful operations. */
  long operations() {
    return latencies.put().getTotalCount() + latencies.get().getTotalCount();
  }

  long errors() {
    return failures.values().stream().mapToLong(Long::longValue).sum();
  }
}
