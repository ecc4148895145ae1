package io.quorate.harness.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class OpenLoopGeneratorTest {
  private static final LoadPlan PLAN = new LoadPlan(new KeySpace("bench/", 10), 8, 0, 1);

  private final FakeClock clock = new FakeClock();
  private final LoadRecorder recorder = new LoadRecorder(clock);
  private final FakeTarget target = new FakeTarget();

  private OpenLoopGenerator begin(double rate, int maxOutstanding, LoadTarget... targets) {
    var loop =
        new OpenLoopGenerator(
            PLAN, List.of(targets), new SendSchedule.Open(rate, maxOutstanding), recorder, clock);
    loop.begin();
    return loop;
  }

  private static double ms(long nanos) {
    return nanos / 1e6;
  }

  @Test
  void sendsOnScheduleRegardlessOfOutstandingOperations() {
    var loop = begin(100, 1_000, target);
    assertEquals(10.0, ms(loop.sendDue()), "the next operation should be due in 10 ms");
    assertEquals(1, target.requestCount());
    clock.advance(9);
    assertEquals(1.0, ms(loop.sendDue()));
    assertEquals(1, target.requestCount());
    clock.advance(1);
    assertEquals(10.0, ms(loop.sendDue()));
    assertEquals(2, target.requestCount());
    clock.advance(1_000);
    assertEquals(10.0, ms(loop.sendDue()));
    assertEquals(102, target.outstanding());
  }

  @Test
  void measuresLatencyFromTheScheduledTime() {
    var loop = begin(10, 1_000, target);
    // Advance the clock without sending, so that the generator falls behind its schedule.
    clock.advance(250);
    loop.sendDue();
    clock.advance(50);
    while (target.outstanding() > 0) target.completeNext();
    var latencies = recorder.interval().latencies().put();
    assertEquals(3, latencies.getTotalCount());
    assertEquals(300.0, ms(latencies.getMaxValue()), 1.0);
    assertEquals(200.0, ms(latencies.getValueAtPercentile(50)), 1.0);
    assertEquals(100.0, ms(latencies.getMinValue()), 1.0);
  }

  @Test
  void countsOperationsOverTheLimitAsNotSent() {
    var loop = begin(1_000, 2, target);
    clock.advance(4);
    loop.sendDue();
    assertEquals(2, target.outstanding());
    target.completeNext();
    clock.advance(1);
    loop.sendDue();
    assertEquals(2, target.outstanding());
    var interval = recorder.interval();
    assertEquals(3, interval.notSent());
    assertEquals(1, interval.operations());
  }

  @Test
  void sendsUpToExactlyTheLimit() {
    var loop = begin(1_000, 1, target);
    loop.sendDue();
    assertEquals(1, target.outstanding());
    assertEquals(0, recorder.interval().notSent());
  }

  @Test
  void countsOverdueOperationsAsNotSentOnStop() {
    var loop = begin(1_000, 100, target);
    loop.sendDue();
    clock.advance(5);
    loop.stop();
    loop.sendDue();
    loop.finish();
    assertEquals(1, target.requestCount());
    assertEquals(5, recorder.interval().notSent());
  }

  @Test
  void becomesIdleAfterStopOnceAllOperationsComplete() {
    var loop = begin(1_000, 100, target);
    loop.sendDue();
    loop.stop();
    assertEquals(1, loop.idle().getCount());
    loop.finish();
    assertEquals(1, loop.idle().getCount());
    assertEquals(1, loop.unfinished());
    target.failNext();
    assertEquals(0, loop.idle().getCount());
    assertEquals(0, loop.unfinished());
  }

  @Test
  void sendsToTargetsInRoundRobinOrder() {
    var other = new FakeTarget();
    var loop = begin(1_000, 100, target, other);
    clock.advance(6);
    loop.sendDue();
    assertEquals(4, target.requestCount());
    assertEquals(3, other.requestCount());
  }
}
