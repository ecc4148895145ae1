package io.quorate.client.internal;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.KvGrpc;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClientEventLoopTest {
  private final ClientEventLoop loop = new ClientEventLoop(null);

  @Test
  void keepsRunningUntilTheStopConditionHolds() throws InterruptedException {
    var canStop = new AtomicBoolean();
    var polls = new CountDownLatch(3);
    loop.tryExecute(() ->
        loop.close(() -> {
          polls.countDown();
          return canStop.get();
        }));
    assertTrue(polls.await(5, TimeUnit.SECONDS));
    assertTrue(
        loop.tryExecute(() -> {}),
        "the event loop should keep running for pending connection attempts");
    loop.dnsExecutor().execute(() -> {});
    canStop.set(true);
    await().until(() -> !loop.tryExecute(() -> {}));
  }

  @Test
  void stopsAfterATimeout() {
    loop.tryExecute(() -> loop.close(() -> false));
    await().until(() -> !loop.tryExecute(() -> {}));
  }

  @Test
  void timeoutDoesNotCountTheTimeByWhichTheLoopIsBehind() {
    var timeoutNanos = TimeUnit.MILLISECONDS.toNanos(20);
    var first = new CompletableFuture<String>();
    var expired = new CompletableFuture<Void>();
    loop.tryExecute(() -> {
      loop.scheduleTimeout(
          () -> {
            first.complete("timeout");
            expired.complete(null);
          },
          timeoutNanos);
      var unused = loop.schedule(() -> first.complete("response"), 2 * timeoutNanos);
      var busyUntil = System.nanoTime() + 2 * timeoutNanos;
      while (System.nanoTime() - busyUntil < 0) {
        Thread.onSpinWait();
      }
    });
    await().until(expired::isDone);
    assertEquals("response", first.join());
    loop.tryExecute(() -> loop.close(() -> true));
  }

  @Test
  void timersOfAStoppedClientDoNotRunOnASharedLoop() {
    var others =
        Stream.generate(() -> new ClientEventLoop(null)).limit(2L * IoThread.LIMIT).toList();
    var ran = new AtomicBoolean();
    var later = new CompletableFuture<Future<?>>();
    // The last client shares its thread, which keeps running when that client stops.
    var stopping = others.get(others.size() - 1);
    stopping.tryExecute(() -> {
      later.complete(stopping.schedule(() -> ran.set(true), 0));
      stopping.close(() -> true);
    });
    await().until(() -> later.join().isDone());
    assertFalse(ran.get());
    others.forEach(other -> other.tryExecute(() -> other.close(() -> true)));
    loop.tryExecute(() -> loop.close(() -> true));
  }

  @Test
  void reportsWhenAllChannelsHaveTerminated() throws Exception {
    var channels = new ChannelFactory(loop, ChannelSecurity.PLAINTEXT, "test");
    assertTrue(channels.allTerminated());
    var channel = channels.open("127.0.0.1:1", 1_000);
    assertFalse(channels.allTerminated());
    var call = channel.newCall(KvGrpc.getStreamMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    channel.shutdownNow();
    assertTrue(channel.awaitTermination(5, TimeUnit.SECONDS));
    assertTrue(channels.allTerminated());
    loop.tryExecute(() -> loop.close(channels::allTerminated));
  }

  /**
   * Regression test. Closing a client used to stop its threads before the gRPC channels had
   * terminated, which made gRPC log a rejected task in about one of thirty runs.
   */
  @Test
  void closingWhileConnectingLogsNoWarnings() {
    var warnings = new ConcurrentLinkedQueue<String>();
    var handler =
        new Handler() {
          @Override
          public void publish(LogRecord logged) {
            if (logged.getLevel().intValue() >= Level.WARNING.intValue()) {
              warnings.add(logged.getMessage() + " " + logged.getThrown());
            }
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    // Start this test's own loop first, because the clients may share it.
    loop.tryExecute(() -> {});
    var before = clientThreads();
    var grpc = Logger.getLogger("io.grpc");
    grpc.addHandler(handler);
    try {
      for (var i = 0; i < 100; i++) {
        var client = QuorateClient.builder().endpoints("127.0.0.1:1").build();
        var unused = client.kv().async().get("a");
        client.close();
      }
      await().until(() -> before.containsAll(clientThreads()));
      assertEquals(0, warnings.size(), warnings::toString);
    } finally {
      grpc.removeHandler(handler);
      loop.tryExecute(() -> loop.close(() -> true));
    }
  }

  private static Set<Thread> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("quorate-client-io"))
        .collect(Collectors.toSet());
  }
}
