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
 * A closed-loop load generator. Its callers are spread over the targets, and each keeps one
 * operation outstanding. A caller has no thread of its own: it sends its next operation on the
 * thread that completed the previous one, or after a pause if that operation failed.
 */
final class ClosedLoopGenerator implements LoadGenerator {
  private final LoadRecorder recorder;
  private final Clock clock;
  private final Executor afterPause;
  private final List<Caller> callers = new ArrayList<>();
  private final CountDownLatch idle;
  private volatile boolean stopped;

  /**
   * Creates a generator with {@code count} callers. After a failed operation, a caller is resumed
   * through {@code afterPause}, which must run its tasks after a backoff delay.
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
      var choices = new RandomChoices(plan, values, random.split());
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
   * Two threads can enter a caller: the one that sends an operation and the one that completes it.
   * They are the same thread if the future is already complete. A thread that arrives while the
   * loop in run() is active only increments `turns`, and the active thread sends the next
   * operation. This keeps the stack from growing, confines the fields to one thread at a time, and
   * ensures that a caller never has two operations outstanding.
   */
  private final class Caller implements Runnable, BiConsumer<Object, Throwable> {
    private final LoadTarget target;
    private final RandomChoices choices;
    private final AtomicInteger turns = new AtomicInteger();
    private OperationKind kind = OperationKind.PUT;
    private long startNanos;

    Caller(LoadTarget target, RandomChoices choices) {
      this.target = target;
      this.choices = choices;
    }

    /** Sends this caller's next operation, or leaves it to the thread that is already sending. */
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
