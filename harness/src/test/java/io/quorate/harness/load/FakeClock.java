package io.quorate.harness.load;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A simulated clock that runs scheduled events while the caller waits on it. Not thread-safe. */
final class FakeClock implements Clock {
  private record Event(long at, long sequence, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
  private long now = 1_000;
  private long sequence;

  @Override
  public long nanos() {
    return now;
  }

  @Override
  public boolean await(CountDownLatch latch, long deadline) {
    while (latch.getCount() > 0) {
      var next = events.peek();
      if (next == null || next.at() > deadline) {
        now = Math.max(now, deadline);
        break;
      }
      events.remove(next);
      now = Math.max(now, next.at());
      next.action().run();
    }
    return latch.getCount() == 0;
  }

  void advance(long ms) {
    now += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  /** Schedules an action to run after the given simulated delay. */
  void schedule(long ms, Runnable action) {
    events.add(new Event(now + TimeUnit.MILLISECONDS.toNanos(ms), sequence++, action));
  }
}
