package io.quorate.server.concurrent;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TickerTest {
  private final Ticker ticker = new Ticker();

  @AfterEach
  void stop() {
    ticker.close();
  }

  @Test
  void aFailingTaskDoesNotStopTheOthers() {
    var runs = new AtomicInteger();
    ticker.register(
        () -> {
          throw new IllegalStateException("injected");
        });
    ticker.register(runs::incrementAndGet);
    await().until(() -> runs.get() > 3);
  }

  @Test
  void closeWaitsForTheRunningTaskAndStopsFurtherRuns() throws InterruptedException {
    var entered = new CountDownLatch(1);
    var leave = new CountDownLatch(1);
    var left = new AtomicBoolean();
    var runs = new AtomicInteger();
    var registration =
        ticker.register(
            () -> {
              runs.incrementAndGet();
              entered.countDown();
              leave.await();
              left.set(true);
            });
    entered.await();
    var closer = Thread.ofVirtual().start(registration::close);
    assertFalse(closer.join(java.time.Duration.ofMillis(20)));
    leave.countDown();
    closer.join();
    assertEquals(true, left.get());
    var before = runs.get();
    var later = new AtomicInteger();
    ticker.register(later::incrementAndGet);
    await().until(() -> later.get() > 3);
    assertEquals(before, runs.get());
  }
}
