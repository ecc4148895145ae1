package io.quorate.harness.load;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Records the latencies and failures of operations. Any thread may record results, and recording a
 * success neither locks nor allocates. Only one thread may call {@link #interval}.
 */
final class LoadRecorder {
  /** The highest recordable latency. Longer latencies are clamped to this value. */
  private static final long MAX_LATENCY_NANOS = TimeUnit.DAYS.toNanos(1);

  /**
   * The histogram precision. With three significant digits, a reported value is less than 0.1%
   * above the measured one.
   */
  private static final int SIGNIFICANT_DIGITS = 3;

  private static final OperationFailure NO_VALUE = new OperationFailure("NOT_FOUND", false);

  private final Clock clock;
  private final OperationKindMap<Recorder> latencies =
      OperationKindMap.create(() -> new Recorder(MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS));
  private final Map<FailureCategory, LongAdder> failures = new ConcurrentHashMap<>();
  private final LongAccumulator oldestFailure = new LongAccumulator(Long::min, Long.MAX_VALUE);
  private final LongAdder notSent = new LongAdder();
  private long from;

  LoadRecorder(Clock clock) {
    this.clock = clock;
    from = clock.nanos();
  }

  /** Returns an empty histogram for accumulating recorded latencies. */
  static Histogram histogram() {
    return new Histogram(MAX_LATENCY_NANOS, SIGNIFICANT_DIGITS);
  }

  /** Records the completion of an operation and returns whether it succeeded. */
  boolean recordCompletion(
      OperationKind kind,
      long startNanos,
      LoadTarget target,
      @Nullable Object response,
      @Nullable Throwable thrown) {
    if (thrown != null) {
      recordFailure(FailureCategory.of(kind, target.failure(unwrap(thrown))), startNanos);
      return false;
    }
    if (kind == OperationKind.GET && !target.isHit(response)) {
      recordFailure(FailureCategory.of(kind, NO_VALUE), startNanos);
      return false;
    }
    var elapsed = Math.max(0, clock.nanos() - startNanos);
    latencies.of(kind).recordValue(Math.min(elapsed, MAX_LATENCY_NANOS));
    return true;
  }

  private void recordFailure(FailureCategory category, long startNanos) {
    failures.computeIfAbsent(category, key -> new LongAdder()).increment();
    oldestFailure.accumulate(startNanos);
  }

  private static Throwable unwrap(Throwable thrown) {
    var cause = thrown.getCause();
    return thrown instanceof CompletionException && cause != null ? cause : thrown;
  }

  /**
   * Counts operations that were scheduled but skipped, because too many were outstanding or the
   * load generator fell behind.
   */
  void notSent(long count) {
    notSent.add(count);
  }

  /** Returns the results recorded since the previous call and starts a new interval. */
  IntervalResults interval() {
    var startNanos = from;
    from = clock.nanos();
    var failed = new HashMap<FailureCategory, Long>();
    failures.forEach((key, counter) -> {
      var count = counter.sumThenReset();
      if (count > 0) failed.put(key, count);
    });
    return new IntervalResults(
        startNanos,
        from,
        latencies.map(recorder -> recorder.getIntervalHistogram()),
        failed,
        notSent.sumThenReset(),
        oldestFailure.getThenReset());
  }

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

  /**
   * The category under which a load test counts a failed operation. {@code unknown} is true if the
   * operation may have been applied despite the failure. It is always false for a get, which has no
   * side effects.
   */
  record FailureCategory(OperationKind kind, String code, boolean unknown) {
    static FailureCategory of(OperationKind kind, OperationFailure failure) {
      return new FailureCategory(
          kind, failure.code(), failure.unknown() && kind == OperationKind.PUT);
    }
  }

  /** Holds one value for each {@link OperationKind}. */
  record OperationKindMap<T>(T put, T get) {
    static <T> OperationKindMap<T> create(Supplier<T> factory) {
      return new OperationKindMap<>(factory.get(), factory.get());
    }

    T of(OperationKind kind) {
      return switch (kind) {
        case PUT -> put;
        case GET -> get;
      };
    }

    <R> OperationKindMap<R> map(Function<T, R> mapper) {
      return new OperationKindMap<>(mapper.apply(put), mapper.apply(get));
    }
  }
}
