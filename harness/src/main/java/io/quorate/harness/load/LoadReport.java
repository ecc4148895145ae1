package io.quorate.harness.load;

import io.quorate.harness.load.LoadRecorder.FailureCategory;
import io.quorate.harness.load.LoadRecorder.IntervalResults;
import io.quorate.harness.load.LoadRecorder.OperationKindMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.HdrHistogram.Histogram;

/** The throughput, latency and error statistics of a load test. */
public final class LoadReport {
  private final LoadStopReason result;
  private final List<OperationKind> kinds;
  private final IntervalTotals measured;
  private final IntervalTotals late;
  private final long unfinished;
  private final boolean warmUpOnly;
  private final List<PerSecondSample> perSecond;

  LoadReport(
      LoadStopReason result,
      List<OperationKind> kinds,
      IntervalTotals measured,
      IntervalTotals late,
      long unfinished,
      boolean warmUpOnly,
      List<PerSecondSample> perSecond) {
    this.result = result;
    this.kinds = kinds;
    this.measured = measured;
    this.late = late;
    this.unfinished = unfinished;
    this.warmUpOnly = warmUpOnly;
    this.perSecond = List.copyOf(perSecond);
  }

  public LoadStopReason result() {
    return result;
  }

  /**
   * Returns whether the results are incomplete, because the load test stopped early or the store
   * was unresponsive when the test ended.
   */
  public boolean partial() {
    return result != LoadStopReason.DONE;
  }

  /**
   * Returns whether the load test stopped during its warm-up, in which case all figures describe
   * the warm-up.
   */
  public boolean warmUpOnly() {
    return warmUpOnly;
  }

  public List<OperationKind> kinds() {
    return kinds;
  }

  /** Returns the length of the measurement period in seconds. */
  public double seconds() {
    return measured.nanos() / 1e9;
  }

  /** Returns the number of operations that succeeded within the measurement period. */
  public long operations() {
    return kinds.stream().mapToLong(this::operations).sum();
  }

  public long operations(OperationKind kind) {
    return measured.operations(kind);
  }

  public double opsPerSecond() {
    return rate(operations());
  }

  public double opsPerSecond(OperationKind kind) {
    return rate(operations(kind));
  }

  private double rate(long operations) {
    return measured.nanos() > 0 ? operations / seconds() : 0;
  }

  /**
   * Returns the number of operations that were in flight at the end of the measurement period and
   * succeeded afterward.
   */
  public long late() {
    return kinds.stream().mapToLong(late::operations).sum();
  }

  /**
   * Returns the latency of all successful operations, including those that completed after the
   * measurement period, or empty if none succeeded.
   */
  public Optional<LatencySummary> latency() {
    return LatencySummary.of(
        measured.latencies(OperationKind.PUT),
        measured.latencies(OperationKind.GET),
        late.latencies(OperationKind.PUT),
        late.latencies(OperationKind.GET));
  }

  public Optional<LatencySummary> latency(OperationKind kind) {
    return LatencySummary.of(measured.latencies(kind), late.latencies(kind));
  }

  /**
   * Returns the number of failed operations, including those that failed after the measurement
   * period and those with an unknown outcome.
   */
  public long errors() {
    return count(category -> true);
  }

  public long errors(OperationKind kind) {
    return count(category -> category.kind() == kind);
  }

  /** Returns the number of failed puts that may nevertheless have been applied. */
  public long unknown() {
    return count(FailureCategory::unknown);
  }

  private long count(Predicate<FailureCategory> filter) {
    var all = 0L;
    for (var totals : List.of(measured, late)) {
      for (var failure : totals.failures().entrySet()) {
        if (filter.test(failure.getKey())) all += failure.getValue();
      }
    }
    return all;
  }

  public Map<String, Long> errorsByCode() {
    var byCode = new TreeMap<String, Long>();
    for (var totals : List.of(measured, late)) {
      totals
          .failures()
          .forEach((category, count) -> byCode.merge(category.code(), count, Long::sum));
    }
    return byCode;
  }

  /**
   * Returns the number of operations that a fixed-rate (open-loop) test scheduled but skipped,
   * because too many were outstanding or the load generator fell behind.
   */
  public long notSent() {
    return measured.notSent() + late.notSent();
  }

  /** Returns the number of operations that neither succeeded nor failed before the run finished. */
  public long unfinished() {
    return unfinished;
  }

  /**
   * Returns the throughput and latency statistics for each second of the load test, including the
   * warm-up.
   */
  public List<PerSecondSample> perSecond() {
    return perSecond;
  }

  /** The reason why a load test finished. */
  public enum LoadStopReason {
    /** The run lasted for its full duration. */
    DONE,
    /** The user interrupted the run. */
    INTERRUPTED,
    /** The store stopped responding or returned only errors. */
    UNRESPONSIVE;

    /** Returns the lowercase name used in reports, such as {@code done}. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Accumulates the latencies and failure counts of a load test over several sampling intervals.
   * Not thread-safe.
   */
  static final class IntervalTotals {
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
}
