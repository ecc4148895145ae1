package io.quorate.server.concurrent;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeThreadsTest {
  private final List<String> halts = new CopyOnWriteArrayList<>();
  private final FatalErrorHandler handler = new FatalErrorHandler(halts::add);

  private static void fail() {
    throw new AssertionError("injected");
  }

  private void awaitHalt() {
    await().dontCatchUncaughtExceptions().until(() -> !halts.isEmpty());
  }

  @Test
  void anErrorInAScheduledTaskIsFatal() {
    try (var _ = handler.enter();
        var scheduler = NodeThreads.scheduler("test")) {
      var _ = scheduler.scheduleWithFixedDelay(NodeThreadsTest::fail, 0, 1, TimeUnit.SECONDS);
      awaitHalt();
    }
    assertEquals(List.of("fatal error in thread test: java.lang.AssertionError: injected"), halts);
  }

  @Test
  void aThreadStartedByAnExecutorTaskBelongsToTheSameNode() {
    VirtualThreadExecutor tasks;
    try (var _ = handler.enter()) {
      tasks = new VirtualThreadExecutor("test-");
    }
    try (tasks) {
      tasks.execute(() -> NodeThreads.platform().start(NodeThreadsTest::fail));
      awaitHalt();
    }
  }

  @Test
  void anErrorThatABackgroundTaskReceivesFromAFutureIsFatal() {
    BackgroundTask.Work task = () -> CompletableFuture.runAsync(NodeThreadsTest::fail).get();
    try (var _ = handler.enter();
        var _ = new BackgroundTask("test", task).every(Duration.ofMillis(10))) {
      awaitHalt();
    }
  }

  @Test
  void anErrorInTheCallbackOfAFailedFutureIsFatal() {
    try (var _ = handler.enter()) {
      NodeThreads.whenDone(
          CompletableFuture.failedFuture(RequestException.unavailable("no")), (_, _) -> fail());
    }
    assertEquals(1, halts.size());
  }

  @Test
  void anErrorInARequestIsFatalUnlessItIsAStackOverflow() {
    GrpcErrorMapper requests;
    try (var _ = handler.enter()) {
      requests = new GrpcErrorMapper("n1");
    }
    var _ = requests.toError(new IllegalStateException("a bug"));
    var _ = requests.toError(new StackOverflowError());
    assertEquals(List.of(), halts);
    var _ = requests.toError(new NoClassDefFoundError());
    assertEquals(1, halts.size());
  }
}
