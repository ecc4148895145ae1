package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedTimerTest {
  private static final long LONG = TimeUnit.HOURS.toNanos(1);

  private final ClientEventLoop loop = new ClientEventLoop(null);
  private final Semaphore runs = new Semaphore(0);

  @AfterEach
  void close() {
    loop.run(() -> loop.close(() -> true));
  }

  @Test
  void earlierDueTimeReplacesALaterOne() throws Exception {
    var timer = new SharedTimer(loop, runs::release);
    loop.run(() -> {
      timer.runBy(System.nanoTime() + LONG);
      timer.runBy(System.nanoTime() + 1);
    });
    assertTrue(runs.tryAcquire(10, TimeUnit.SECONDS));
  }

  @Test
  void rerunsATaskThatThrows() throws Exception {
    var fails = new AtomicBoolean(true);
    var timer =
        new SharedTimer(
            loop,
            () -> {
              runs.release();
              if (fails.getAndSet(false)) {
                throw new IllegalStateException("injected failure");
              }
            });
    loop.run(() -> timer.runBy(System.nanoTime()));
    assertTrue(runs.tryAcquire(2, 10, TimeUnit.SECONDS));
  }

  @Test
  void taskCanScheduleItsNextRun() throws Exception {
    var timers = new SharedTimer[1];
    timers[0] =
        new SharedTimer(
            loop,
            () -> {
              runs.release();
              timers[0].runBy(System.nanoTime() + LONG);
              timers[0].runBy(System.nanoTime());
            });
    loop.run(() -> timers[0].runBy(System.nanoTime()));
    assertTrue(runs.tryAcquire(3, 10, TimeUnit.SECONDS));
  }
}
