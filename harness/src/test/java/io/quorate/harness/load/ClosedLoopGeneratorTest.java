package io.quorate.harness.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClosedLoopGeneratorTest {
  private static final LoadPlan PLAN = new LoadPlan(new KeySpace("bench/", 10), 8, 0.5, 1);

  private final FakeClock clock = new FakeClock();
  private final LoadRecorder recorder = new LoadRecorder(clock);
  private final FakeTarget target = new FakeTarget();
  private final List<Runnable> paused = new ArrayList<>();

  private ClosedLoopGenerator start(int callers, LoadTarget... targets) {
    var loop =
        new ClosedLoopGenerator(
            PLAN, List.of(targets), callers, recorder, clock, task -> paused.add(task));
    loop.start();
    return loop;
  }

  @Test
  void everyCallerHasExactlyOneOperationOutstanding() {
    start(3, target);
    for (var i = 0; i < 100; i++) {
      assertEquals(3, target.outstanding());
      target.completeNext();
    }
    assertEquals(103, target.requestCount());
    assertEquals(3, target.maxOutstanding());
    assertEquals(100, recorder.interval().operations());
  }

  @Test
  void thousandsOfCallersNeedNoThreads() {
    var before = Thread.getAllStackTraces().size();
    start(10_000, target);
    for (var i = 0; i < 20_000; i++) target.completeNext();
    assertEquals(10_000, target.outstanding());
    assertTrue(Thread.getAllStackTraces().size() < before + 10);
  }

  @Test
  void synchronousCompletionsDoNotGrowTheStack() {
    target.completeSynchronously(200_000);
    start(1, target);
    assertEquals(200_001, target.requestCount());
    assertEquals(1, target.outstanding());
    assertEquals(200_000, recorder.interval().operations());
  }

  @Test
  void callersAreSpreadOverTheTargets() {
    var other = new FakeTarget();
    start(5, target, other);
    assertEquals(3, target.outstanding());
    assertEquals(2, other.outstanding());
  }

  @Test
  void aFailureIsCountedAndItsCallerPauses() {
    start(3, target);
    target.failNext();
    assertEquals(2, target.outstanding());
    assertEquals(1, paused.size());
    target.completeNext();
    assertEquals(2, target.outstanding(), "the other callers should continue");
    paused.removeFirst().run();
    assertEquals(3, target.outstanding());
    var interval = recorder.interval();
    assertEquals(1, interval.operations());
    assertEquals(1, interval.errors());
  }

  @Test
  void countsAThrownExceptionAsAFailure() {
    var broken =
        new LoadTarget() {
          @Override
          public CompletableFuture<?> put(byte[] key, byte[] value) {
            throw new IllegalStateException("broken");
          }

          @Override
          public CompletableFuture<?> get(byte[] key) {
            throw new IllegalStateException("broken");
          }
        };
    start(2, broken);
    assertEquals(2, paused.size());
    assertEquals(2, recorder.interval().errors());
  }

  @Test
  void becomesIdleAfterStopOnceAllCallersFinish() {
    var loop = start(3, target);
    target.failNext();
    loop.stop();
    assertEquals(3, loop.unfinished());
    target.completeNext();
    target.completeNext();
    assertEquals(3, target.requestCount());
    assertEquals(1, loop.idle().getCount(), "one caller is still paused after its failure");
    paused.removeFirst().run();
    assertEquals(0, loop.idle().getCount());
    assertEquals(3, target.requestCount());
  }
}
