package io.quorate.server.concurrent;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BackgroundTaskTest {
  private static final Duration SHORT = Duration.ofMillis(1);
  private static final Duration NEVER = Duration.ofDays(1);

  private final Ticker ticker = new Ticker();
  private final AtomicInteger runs = new AtomicInteger();

  @AfterEach
  void stop() {
    ticker.close();
  }

  /** Waits until the ticker has run the tasks that are due, and several more rounds. */
  private void awaitTicks() {
    var ticks = new AtomicInteger();
    try (var _ = ticker.newTask(ticks::incrementAndGet).every(SHORT)) {
      await().until(() -> ticks.get() > 3);
    }
  }

  private static boolean hasThread(String name) {
    return Thread.getAllStackTraces().keySet().stream().anyMatch(it -> it.getName().equals(name));
  }

  @Test
  void theEarliestRequestWinsAndSatisfiesTheOthers() {
    BackgroundTask task = ticker.newTask(runs::incrementAndGet);
    task.wakeIn(NEVER);
    task.wakeIn(SHORT);
    task.wakeIn(NEVER);
    awaitTicks();
    assertEquals(1, runs.get());
  }

  @Test
  void wakeupsDuringARunCauseOneMoreRun() {
    var leave = new CountDownLatch(1);
    BackgroundTask task =
        ticker.newTask(() -> {
          runs.incrementAndGet();
          leave.await();
        });
    task.wake();
    await().until(() -> runs.get() == 1);
    task.wake();
    task.wake();
    leave.countDown();
    awaitTicks();
    assertEquals(2, runs.get());
  }

  @Test
  void noWakeupIsLostWhileTheTaskRunsForOtherReasons() throws InterruptedException {
    var requested = new AtomicBoolean();
    var handled = new Semaphore(0);
    BackgroundTask.Work work =
        () -> {
          if (requested.getAndSet(false)) {
            handled.release();
          }
        };
    try (var task = new BackgroundTask("test-races", work)) {
      for (int i = 0; i < 2_000; i++) {
        task.wakeIn(Duration.ofNanos(50L * i));
        requested.set(true);
        task.wake();
        assertTrue(handled.tryAcquire(1, TimeUnit.MINUTES), "wakeup " + i + " was lost");
      }
    }
  }

  @Test
  void aFailingTaskIsRetriedAndDoesNotStopTheOthers() {
    ticker
        .newTask(() -> {
          runs.incrementAndGet();
          throw new IllegalStateException("injected");
        })
        .wake();
    awaitTicks();
    await().until(() -> runs.get() > 1);
  }

  @Test
  void aTaskHasAThreadOnlyOnceItsConditionHolds() {
    var condition = new AtomicBoolean();
    var task = new BackgroundTask("test-on-demand", runs::incrementAndGet);
    try (var _ = ticker.wakeWhen(SHORT, condition::get, task)) {
      awaitTicks();
      assertFalse(hasThread("test-on-demand"));
      condition.set(true);
      await().until(() -> runs.get() > 0);
      assertTrue(hasThread("test-on-demand"));
    }
    await().until(() -> !hasThread("test-on-demand"));
  }

  @Test
  void closeWaitsForTheRunningTaskAndStopsFurtherRuns() throws InterruptedException {
    var leave = new CountDownLatch(1);
    BackgroundTask task =
        ticker.newTask(() -> {
          runs.incrementAndGet();
          leave.await();
        });
    task.every(SHORT);
    await().until(() -> runs.get() == 1);
    Thread closer = Thread.ofPlatform().start(task::close);
    await().until(() -> closer.getState() == Thread.State.TIMED_WAITING);
    leave.countDown();
    closer.join();
    task.wake();
    awaitTicks();
    assertEquals(1, runs.get());
  }
}
