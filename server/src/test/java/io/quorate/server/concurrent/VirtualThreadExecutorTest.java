package io.quorate.server.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class VirtualThreadExecutorTest {
  @Test
  void aWaitThatIsInterruptedByCloseIsNotAnUncaughtException() throws Exception {
    var tasks = new VirtualThreadExecutor("test-");
    var waiting = new CompletableFuture<Thread>();
    var uncaught = new CompletableFuture<Throwable>();
    tasks.execute(() -> {
      Thread.currentThread().setUncaughtExceptionHandler((_, e) -> uncaught.complete(e));
      waiting.complete(Thread.currentThread());
      BlockingWaits.until(() -> false, Deadline.after(Duration.ofMinutes(1)));
    });
    Thread thread = waiting.get(10, TimeUnit.SECONDS);
    tasks.close();
    assertTrue(thread.join(Duration.ofSeconds(10)));
    assertFalse(uncaught.isDone());
  }

  @Test
  void aTaskThatFindsTheNodeHaltedIsNotAnUncaughtException() throws Exception {
    var started = new CompletableFuture<Thread>();
    var uncaught = new CompletableFuture<Throwable>();
    try (var tasks = new VirtualThreadExecutor("test-")) {
      tasks.execute(() -> {
        Thread.currentThread().setUncaughtExceptionHandler((_, e) -> uncaught.complete(e));
        started.complete(Thread.currentThread());
        throw RequestException.unavailable("this node has halted");
      });
      assertTrue(started.get(10, TimeUnit.SECONDS).join(Duration.ofSeconds(10)));
    }
    assertFalse(uncaught.isDone());
  }

  @Test
  void closeInterruptsRunningTasksAndRejectsNewOnes() throws Exception {
    var tasks = new VirtualThreadExecutor("test-");
    var running = new CountDownLatch(1);
    var interrupted = new CompletableFuture<Boolean>();
    tasks.execute(() -> {
      running.countDown();
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException e) {
        interrupted.complete(true);
      }
    });
    assertTrue(running.await(10, TimeUnit.SECONDS));
    tasks.close();
    assertTrue(interrupted.get(10, TimeUnit.SECONDS));
    var rejection =
        assertThrows(
            RequestException.class, () -> CompletableFuture.supplyAsync(() -> 1, tasks).join());
    assertEquals(ErrorCode.UNAVAILABLE, rejection.error().getCode());
  }
}
