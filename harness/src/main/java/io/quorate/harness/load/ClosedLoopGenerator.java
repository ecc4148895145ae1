package io.quorate.harness.load;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop load generator. It simulates a fixed number of callers, which are spread over the
 * client connections and each keep one operation outstanding. A caller has no thread of its own.
 * Its next operation is sent by the thread that completed the previous one, or after a pause if the
 * previous one failed.
 */
final class ClosedLoopGenerator implements LoadGenerator {
  private final LoadRecorder recorder;
  private final Clock clock;
  private final Executor afterPause;
  private final List<Caller> callers = new ArrayList<>();
  private final CountDownLatch idle;
  private volatile boolean stopped;

  /**
   * Creates a generator with {@code count} simulated callers. After an operation fails, the
   * caller's next operation is submitted to the {@code afterPause} executor, which must run tasks
   * after a backoff delay.
   */
  ClosedLoopGenerator(
      LoadPlan plan,
      List<? extends LoadTarget> targets,
      int count,
      LoadRecorder recorder,
      Clock clock,
      Executor afterPause) {
    this.recorder = recorder;
    this.clock = clock;
    this.afterPause = afterPause;
    var random = new SplittableRandom(plan.seed());
    var values = new ValueGenerator(plan.valueSize(), random);
    for (var i = 0; i < count; i++) {
      var choices = new RandomOperationSender(plan, values, random.split());
      callers.add(new Caller(targets.get(i % targets.size()), choices));
    }
    idle = new CountDownLatch(count);
  }

  @Override
  public void start() {
    callers.forEach(Caller::run);
  }

  @Override
  public void stop() {
    stopped = true;
  }

  @Override
  public CountDownLatch idle() {
    return idle;
  }

  @Override
  public long unfinished() {
    return idle.getCount();
  }

  /*
   * A Caller is used by the thread that sends an operation and by the thread that completes the
   * operation. These are the same thread if the future is already complete. If a thread calls
   * run() while the send loop is active, that thread only increments `turns`, and the active
   * thread sends the next operation. This prevents unbounded recursion and lets only one thread at
   * a time access the fields. It also ensures that a Caller never has two operations outstanding.
   */
  private final class Caller implements Runnable, BiConsumer<Object, Throwable> {
    private final LoadTarget target;
    private final RandomOperationSender choices;
    private final AtomicInteger turns = new AtomicInteger();
    private OperationKind kind = OperationKind.PUT;
    private long startNanos;

    Caller(LoadTarget target, RandomOperationSender choices) {
      this.target = target;
      this.choices = choices;
    }

    /**
     * Sends this simulated caller's next operation. If the send loop is already running, asks that
     * loop to send the operation instead.
     */
    @Override
    public void run() {
      if (turns.getAndIncrement() > 0) return;
      do {
        send();
      } while (turns.decrementAndGet() > 0);
    }

    private void send() {
      if (stopped) {
        idle.countDown();
        return;
      }
      kind = choices.kind();
      startNanos = clock.nanos();
      var _ = choices.send(kind, target).whenComplete(this);
    }

    @Override
    public void accept(@Nullable Object response, @Nullable Throwable thrown) {
      if (recorder.recordCompletion(kind, startNanos, target, response, thrown)) run();
      else afterPause.execute(this);
    }
  }
}
