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
  private final Semaphore looks = new Semaphore(0);

  @AfterEach
  void close() {
    loop.run(() -> loop.close(() -> true));
  }

  @Test
  void whatIsDueSoonerIsNotKeptWaitingByWhatWasAskedForFirst() throws Exception {
    var alarm = new SharedTimer(loop, looks::release);
    loop.run(
        () -> {
          alarm.by(System.nanoTime() + LONG);
          alarm.by(System.nanoTime() + 1);
        });
    assertTrue(looks.tryAcquire(10, TimeUnit.SECONDS));
  }

  @Test
  void aLookThatFailsIsRepeated() throws Exception {
    var fails = new AtomicBoolean(true);
    var alarm =
        new SharedTimer(
            loop,
            () -> {
              looks.release();
              if (fails.getAndSet(false)) {
                throw new IllegalStateException("this one is meant to fail");
              }
            });
    loop.run(() -> alarm.by(System.nanoTime()));
    assertTrue(looks.tryAcquire(2, 10, TimeUnit.SECONDS));
  }

  @Test
  void whatALookAsksForComes() throws Exception {
    var alarms = new SharedTimer[1];
    alarms[0] =
        new SharedTimer(
            loop,
            () -> {
              looks.release();
              alarms[0].by(System.nanoTime() + LONG);
              alarms[0].by(System.nanoTime());
            });
    loop.run(() -> alarms[0].by(System.nanoTime()));
    assertTrue(looks.tryAcquire(3, 10, TimeUnit.SECONDS));
  }
}
