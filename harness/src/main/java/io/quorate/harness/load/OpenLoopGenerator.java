package io.quorate.harness.load;

import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An open-loop load generator that sends operations to the targets in round-robin order at a fixed
 * rate, regardless of whether earlier operations have completed. Latency is measured from the
 * scheduled send time, so it includes any delay in the generator itself; on an idle Linux system
 * this is the timer slack of 50 µs.
 *
 * <p>A single thread sends all operations. Other threads may call only {@link #stop}, {@link #idle}
 * and {@link #unfinished} while it runs.
 */
final class OpenLoopGenerator implements LoadGenerator {
  private static final double SECOND_NANOS = 1e9;

  private final List<? extends LoadTarget> targets;
  private final SendSchedule.Open schedule;
  private final LoadRecorder recorder;
  private final Clock clock;
  private final RandomOperationSender choices;
  private final Thread thread =
      Thread.ofPlatform().daemon().name("quorate-bench-pacer").unstarted(this::send);

  /**
   * The number of in-flight operations. The count starts at one and the sender thread subtracts
   * that one when it finishes, so the count cannot reach zero while operations are still being
   * sent.
   */
  private final AtomicInteger outstanding = new AtomicInteger(1);

  private final CountDownLatch idle = new CountDownLatch(1);
  private volatile boolean stopped;
  private volatile long stoppedAt;
  private long startedAt;
  private long next;

  OpenLoopGenerator(
      LoadPlan plan,
      List<? extends LoadTarget> targets,
      SendSchedule.Open schedule,
      LoadRecorder recorder,
      Clock clock) {
    this.targets = targets;
    this.schedule = schedule;
    this.recorder = recorder;
    this.clock = clock;
    var random = new SplittableRandom(plan.seed());
    choices = new RandomOperationSender(plan, new ValueGenerator(plan.valueSize(), random), random);
  }

  @Override
  public void start() {
    begin();
    thread.start();
  }

  @Override
  public void stop() {
    stoppedAt = clock.nanos();
    stopped = true;
    LockSupport.unpark(thread);
  }

  @Override
  public CountDownLatch idle() {
    return idle;
  }

  @Override
  public long unfinished() {
    return outstanding.get();
  }

  private void send() {
    while (!stopped) LockSupport.parkNanos(sendDue());
    finish();
  }

  /** Starts the fixed-rate send schedule. The first operation is due immediately. */
  void begin() {
    startedAt = clock.nanos();
  }

  private long due(long number) {
    return startedAt + (long) (number * (SECOND_NANOS / schedule.rate()));
  }

  /** Sends all operations that are due and returns the nanoseconds until the next one is due. */
  long sendDue() {
    while (!stopped) {
      var due = due(next);
      var early = due - clock.nanos();
      if (early > 0) return early;
      if (outstanding.get() > schedule.maxOutstanding()) {
        recorder.notSent(1);
      } else {
        outstanding.incrementAndGet();
        var target = targets.get((int) (next % targets.size()));
        var sent = new PendingOperation(target, choices.kind(), due);
        var _ = choices.send(sent.kind, target).whenComplete(sent);
      }
      next++;
    }
    return 0;
  }

  /**
   * Ends the send schedule. Operations whose send time had passed but that were still unsent when
   * the generator stopped are reported as "not sent".
   */
  void finish() {
    var missed = 0L;
    while (due(next + missed) <= stoppedAt) missed++;
    recorder.notSent(missed);
    decrementOutstanding();
  }

  private void decrementOutstanding() {
    if (outstanding.decrementAndGet() == 0) idle.countDown();
  }

  /** The completion callback of an in-flight operation. */
  private final class PendingOperation implements BiConsumer<Object, Throwable> {
    private final LoadTarget target;
    private final OperationKind kind;
    private final long due;

    PendingOperation(LoadTarget target, OperationKind kind, long due) {
      this.target = target;
      this.kind = kind;
      this.due = due;
    }

    @Override
    public void accept(@Nullable Object response, @Nullable Throwable thrown) {
      var _ = recorder.recordCompletion(kind, due, target, response, thrown);
      decrementOutstanding();
    }
  }
}
