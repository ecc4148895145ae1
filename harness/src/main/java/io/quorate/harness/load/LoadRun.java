package io.quorate.harness.load;

import io.quorate.harness.load.LoadRecorder.IntervalResults;
import io.quorate.harness.load.LoadReport.IntervalTotals;
import io.quorate.harness.load.LoadReport.LoadStopReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a load test on the calling thread: warms up, measures, waits for in-flight operations, and
 * builds the report. The run is aborted if all operations fail for a prolonged period. An instance
 * can be run only once.
 */
public final class LoadRun {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** The interval between checks while waiting for in-flight operations to complete. */
  private static final long POLL_INTERVAL_NANOS = SECOND / 10;

  /**
   * The extra time, in addition to the call timeout, that the load test waits for in-flight
   * operations at its end.
   */
  private static final long GRACE_NANOS = 2 * SECOND;

  /** How long to wait for in-flight operations after the run has been interrupted. */
  private static final long INTERRUPTED_DRAIN_NANOS = SECOND;

  /**
   * The minimum time for which all operations must fail before the load test is aborted. After a
   * shorter outage, the test continues and the outage shows up in the results.
   */
  private static final long MIN_FAILURE_TIMEOUT_NANOS = 10 * SECOND;

  /**
   * How long a caller pauses after a failure, so that an overloaded store is not retried
   * immediately.
   */
  private static final long FAILURE_BACKOFF_MS = 50;

  /**
   * The warm-up time, measurement time and call timeout of a load test.
   *
   * @param callTimeout the time after which a client fails an operation that has received no
   *     response
   */
  public record Times(int warmUpSeconds, int seconds, Duration callTimeout) {}

  private final List<OperationKind> kinds;
  private final LoadGenerator generator;
  private final LoadRecorder recorder;
  private final Times times;
  private final Clock clock;
  private final FailureStreak streak;
  private final IntervalTotals warmUp = new IntervalTotals();
  private final IntervalTotals measured = new IntervalTotals();
  private final IntervalTotals late = new IntervalTotals();
  private final List<PerSecondSample> seconds = new ArrayList<>();

  LoadRun(
      List<OperationKind> kinds,
      LoadGenerator generator,
      LoadRecorder recorder,
      Times times,
      Clock clock) {
    this.kinds = kinds;
    this.generator = generator;
    this.recorder = recorder;
    this.times = times;
    this.clock = clock;
    streak = new FailureStreak(clock.nanos());
  }

  /** Creates a run that sends the planned workload to the given targets. */
  public static LoadRun of(
      LoadPlan plan, SendSchedule schedule, List<? extends LoadTarget> targets, Times times) {
    var clock = new SystemClock();
    var recorder = new LoadRecorder(clock);
    var generator =
        switch (schedule) {
          case SendSchedule.Closed closed ->
              new ClosedLoopGenerator(
                  plan, targets, closed.callers(), recorder, clock, afterPause());
          case SendSchedule.Open open ->
              new OpenLoopGenerator(plan, targets, open, recorder, clock);
        };
    return new LoadRun(plan.kinds(), generator, recorder, times, clock);
  }

  private static Executor afterPause() {
    return CompletableFuture.delayedExecutor(FAILURE_BACKOFF_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * Runs the load test and returns its report.
   *
   * @param interruption a latch that stops the test early when released
   * @param progress a callback that receives the statistics for each second
   */
  public LoadReport run(CountDownLatch interruption, Consumer<PerSecondSample> progress)
      throws InterruptedException {
    // Discard anything recorded so far, so that the first sampling interval starts now.
    var _ = recorder.interval();
    generator.start();
    var result = measure(clock.nanos(), interruption, progress);
    generator.stop();
    drain(interruption);
    var rest = recorder.interval();
    streak.update(rest);
    late.add(rest);
    var totals = measured.nanos() > 0 ? measured : warmUp;
    return new LoadReport(
        verdict(result, totals),
        kinds,
        totals,
        late,
        generator.unfinished(),
        measured.nanos() == 0,
        seconds);
  }

  private LoadStopReason measure(
      long startNanos, CountDownLatch interruption, Consumer<PerSecondSample> progress)
      throws InterruptedException {
    var totalSeconds = times.warmUpSeconds() + times.seconds();
    for (var number = 1; number <= totalSeconds; number++) {
      var interrupted = clock.await(interruption, startNanos + number * SECOND);
      progress.accept(sample(number));
      if (interrupted) return LoadStopReason.INTERRUPTED;
      if (streak.nanos(clock.nanos()) >= failureTimeoutNanos()) return LoadStopReason.UNRESPONSIVE;
    }
    return LoadStopReason.DONE;
  }

  private PerSecondSample sample(int number) {
    var interval = recorder.interval();
    streak.update(interval);
    var warm = number <= times.warmUpSeconds();
    (warm ? warmUp : measured).add(interval);
    var second = PerSecondSample.of(number, warm, interval);
    seconds.add(second);
    return second;
  }

  private long failureTimeoutNanos() {
    return Math.max(MIN_FAILURE_TIMEOUT_NANOS, 2 * times.callTimeout().toNanos());
  }

  private void drain(CountDownLatch interruption) throws InterruptedException {
    var since = clock.nanos();
    while (!clock.await(generator.idle(), clock.nanos() + POLL_INTERVAL_NANOS)) {
      var interrupted = interruption.getCount() == 0;
      var limit =
          interrupted ? INTERRUPTED_DRAIN_NANOS : times.callTimeout().toNanos() + GRACE_NANOS;
      if (clock.nanos() - since >= limit) return;
    }
  }

  /**
   * Returns the final result of the load test. If all operations were failing when the test ended,
   * the store may be reported as unresponsive. The failures must have lasted at least half the call
   * timeout, so that a few quick rejections at the end do not count.
   */
  private LoadStopReason verdict(LoadStopReason result, IntervalTotals totals) {
    if (result != LoadStopReason.DONE) return result;
    var unresponsive = streak.nanos(clock.nanos()) >= times.callTimeout().toNanos() / 2;
    var noSuccesses = kinds.stream().allMatch(kind -> totals.operations(kind) == 0);
    var failed = !totals.failures().isEmpty() || !late.failures().isEmpty();
    return unresponsive || generator.unfinished() > 0 || (noSuccesses && failed)
        ? LoadStopReason.UNRESPONSIVE
        : LoadStopReason.DONE;
  }

  /** Tracks how long all operations have been failing. Not thread-safe. */
  private static final class FailureStreak {
    private long lastSuccess;
    private boolean failing;
    private long since;

    FailureStreak(long startNanos) {
      lastSuccess = startNanos;
    }

    void update(IntervalResults interval) {
      if (interval.operations() > 0) {
        lastSuccess = interval.to();
        failing = false;
      } else if (!failing && interval.errors() > 0) {
        failing = true;
        since = Math.max(lastSuccess, interval.oldestFailure());
      }
    }

    /**
     * Returns how long all operations have been failing, measured from the start of the first
     * failed operation. Returns 0 if operations are currently succeeding.
     */
    long nanos(long now) {
      return failing ? now - since : 0;
    }
  }

  /** A clock backed by {@link System#nanoTime}. */
  private static final class SystemClock implements Clock {
    @Override
    public long nanos() {
      return System.nanoTime();
    }

    @Override
    public boolean await(CountDownLatch latch, long deadline) throws InterruptedException {
      return latch.await(deadline - nanos(), TimeUnit.NANOSECONDS);
    }
  }
}
