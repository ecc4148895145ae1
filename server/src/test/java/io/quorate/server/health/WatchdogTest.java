package io.quorate.server.health;

import static java.time.Duration.ofSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.HealthFault;
import io.quorate.server.concurrent.ThreadProgress;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WatchdogTest {
  private final CountDownLatch release = new CountDownLatch(1);
  private final ThreadProgress.Steps work = new ThreadProgress.Steps();
  private final Object lock = new Object();
  private volatile boolean diskFails;
  private volatile boolean excused;
  private volatile boolean restartHelps = true;
  private final DiskProbe disk =
      new DiskProbe(
          () -> {
            if (diskFails) {
              throw new IOException("EIO");
            }
          },
          Duration.ofMillis(100));
  private final Watchdog watchdog = new Watchdog(ofSeconds(10), disk, () -> excused, () -> {});

  WatchdogTest() {
    watchdog.watch("works", work, () -> restartHelps);
  }

  @AfterEach
  void releaseThreads() {
    release.countDown();
    disk.close();
  }

  private void waitForRelease() {
    Uninterruptibles.awaitUninterruptibly(release);
  }

  private void compute() {
    while (release.getCount() > 0) {
      Thread.onSpinWait();
    }
  }

  private void startWorker(Runnable task, Thread.State state) {
    Thread worker =
        Thread.ofPlatform()
            .start(() -> {
              work.begin();
              task.run();
              work.end();
            });
    await().until(() -> work.thread() != null && worker.getState() == state);
  }

  private void startWorkerBehind(Runnable owner, Thread.State ownerState) {
    var locked = new CountDownLatch(1);
    Thread holder =
        Thread.ofPlatform()
            .start(() -> {
              synchronized (lock) {
                locked.countDown();
                owner.run();
              }
            });
    await().until(() -> locked.getCount() == 0 && holder.getState() == ownerState);
    startWorker(
        () -> {
          synchronized (lock) {
            waitForRelease();
          }
        },
        Thread.State.BLOCKED);
  }

  /** Returns the kind of the fault after the given number of checks, one second apart. */
  private String faultAfter(int seconds) {
    for (int i = 0; i < seconds; i++) {
      watchdog.check(ofSeconds(1));
    }
    return watchdog.fault(ofSeconds(1)).map(HealthFault::getKind).orElse("");
  }

  @Test
  void aThreadThatWaitsForALockOfAWaitingThreadIsStuckUntilItContinues() {
    startWorkerBehind(this::waitForRelease, Thread.State.WAITING);
    assertEquals("blocked", faultAfter(10));
    assertEquals("stuck", faultAfter(1));
    assertEquals(
        "the thread that works has been blocked for 10 s", watchdog.stuckReason().orElseThrow());
    release.countDown();
    await().until(() -> faultAfter(1).isEmpty());
  }

  @Test
  void aLongComputationIsNotAFault() {
    startWorker(this::compute, Thread.State.RUNNABLE);
    assertEquals("", faultAfter(100));
  }

  @Test
  void waitingForALongComputationIsNotAFault() {
    startWorkerBehind(this::compute, Thread.State.RUNNABLE);
    assertEquals("", faultAfter(100));
  }

  @Test
  void aThreadIsNotStuckWhileARestartWouldNotHelp() {
    startWorker(this::waitForRelease, Thread.State.WAITING);
    restartHelps = false;
    assertEquals("blocked", faultAfter(100));
    restartHelps = true;
    excused = true;
    assertEquals("blocked", faultAfter(100));
    diskFails = true;
    await().until(() -> faultAfter(1).equals("blocked") && disk.fault().isPresent());
    excused = false;
    assertEquals("blocked", faultAfter(100));

    diskFails = false;
    await().until(() -> faultAfter(1).equals("blocked") && disk.fault().isEmpty());
    assertEquals("blocked", faultAfter(8), "the timeout starts again");
    assertEquals("stuck", faultAfter(1));
  }

  @Test
  void aPauseOfTheProcessHardlyAdvancesTheClock() {
    var nanos = new AtomicLong();
    var clock = new RunningClock(ofSeconds(1), nanos::get);
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    assertTrue(clock.tick() <= ofSeconds(2).toNanos());
  }
}
