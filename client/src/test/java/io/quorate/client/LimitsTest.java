package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that every call completes despite in-flight limits, deadlines, cancellation and client
 * shutdown.
 */
class LimitsTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final QuorateClient client = cluster.client().maxInFlight(10).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private static QuorateException failure(CompletableFuture<?> future) {
    var failed = assertThrows(CompletionException.class, future::join);
    return assertInstanceOf(QuorateException.class, failed.getCause());
  }

  private void stopResponding() {
    var unused = client.kv().put("opens", "the session");
    cluster.script((node, request) -> Reaction.IGNORE);
  }

  @Test
  void rejectsAsyncCallsBeyondTheLimit() {
    stopResponding();
    var kv = client.kv().async().withTimeout(Duration.ofMillis(300));
    var calls = new ArrayList<CompletableFuture<?>>();
    for (var i = 0; i < 10; i++) {
      calls.add(kv.put("a", "1"));
    }
    var rejected = assertInstanceOf(OverloadedException.class, failure(kv.put("a", "1")));
    assertEquals(Outcome.NOT_APPLIED, rejected.outcome());
    calls.forEach(call -> assertEquals(Outcome.UNKNOWN, failure(call).outcome()));
  }

  @Test
  void blockingCallsBeyondTheLimitWait() {
    stopResponding();
    var kv = client.kv().async().withTimeout(Duration.ofMillis(300));
    for (var i = 0; i < 10; i++) {
      var unused = kv.put("a", "1");
    }
    cluster.script((node, request) -> Reaction.SERVE);
    assertTrue(client.kv().put("b", "1").version() > 0);
  }

  @Test
  void manyUnansweredCallsTimeOutOnTime() {
    stopResponding();
    var kv = client.kv().async().withTimeout(Duration.ofMillis(250));
    var startNanos = System.nanoTime();
    var calls = new ArrayList<CompletableFuture<?>>();
    for (var i = 0; i < 10; i++) {
      calls.add(kv.get("a"));
    }
    calls.forEach(call -> assertEquals(ErrorCode.TIMEOUT, failure(call).code()));
    var tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    assertTrue(tookMs >= 250 && tookMs < 1_250, tookMs + " ms");
  }

  @Test
  void interruptCancelsTheCallAndKeepsTheInterruptFlag() throws InterruptedException {
    stopResponding();
    var seen = new AtomicReference<Throwable>();
    var restored = new AtomicReference<Boolean>();
    var caller =
        new Thread(() -> {
          try {
            var unused = client.kv().withTimeout(Duration.ofMinutes(1)).put("a", "1");
          } catch (QuorateException cancelled) {
            seen.set(cancelled);
            restored.set(Thread.currentThread().isInterrupted());
          }
        });
    caller.start();
    await().until(() -> cluster.received().count() == 2);
    caller.interrupt();
    caller.join(TimeUnit.SECONDS.toMillis(10));
    var cancelled = assertInstanceOf(CancelledException.class, seen.get());
    assertEquals(Outcome.UNKNOWN, cancelled.outcome());
    assertEquals(true, restored.get());
  }

  /** The session opens while an action that depends on the canceled future is still running. */
  @Test
  void callCanceledWhileWaitingForASessionIsNeverSent() {
    cluster.script((node, request) -> Reaction.error(io.quorate.proto.v1.ErrorCode.UNAVAILABLE));
    var cancelled = client.kv().async().put("a", "1");
    var kept =
        cancelled.handle((result, failure) -> {
          cluster.script((node, request) -> Reaction.SERVE);
          return client.kv().put("b", "1");
        });
    await().until(() -> !cluster.node(1).received().isEmpty());
    assertTrue(cancelled.cancel(true));
    assertEquals(1, kept.join().write().operationId().sequence());
    assertFalse(client.kv().get("a").found());
    assertEquals(1, cluster.applied().size());
  }

  @Test
  void callCanceledWhileQueuedOnAConnectionIsNeverSent() {
    // With this executor, dependent actions run on the event loop, which fixes the order of events.
    try (var direct = cluster.client().callbackExecutor(Runnable::run).build()) {
      var kv = direct.kv().async();
      var respond = new CompletableFuture<Reaction>();
      cluster.script((node, request) -> respond.join());
      var cancellation =
          kv.put("opens", "the session")
              .thenCompose(opened -> {
                var queued = kv.put("a", "1");
                // This read times out after the write has been queued, and before it is sent.
                var read = kv.withTimeout(Duration.ofMillis(1)).get("a");
                var deadline = System.nanoTime() + Duration.ofMillis(1).toNanos();
                while (System.nanoTime() - deadline <= 0) {
                  Thread.onSpinWait();
                }
                return read.handle((result, failure) -> queued.cancel(true));
              });
      respond.complete(Reaction.SERVE);
      assertTrue(cancellation.join());
      var unused = direct.kv().put("b", "1");
      assertFalse(direct.kv().get("a").found());
    }
  }

  @Test
  void cancelingABulkCallStopsItsBatches() {
    stopResponding();
    var value = Bytes.utf8("v".repeat(600_000));
    var bulk =
        client
            .kv()
            .async()
            .withTimeout(Duration.ofMinutes(1))
            .putAll(Map.of(Bytes.utf8("a"), value, Bytes.utf8("b"), value));
    await().until(() -> cluster.received().count() == 2);
    assertTrue(bulk.cancel(true));
    assertTrue(bulk.isCancelled());
    cluster.script((node, request) -> Reaction.SERVE);
    // A revocation waits for all earlier writes, including a batch that is still in progress.
    client.leases().revoke(1);
    assertEquals(
        1, cluster.received().filter(write -> write.getOperation().hasTransaction()).count());
  }

  @Test
  void cancelledCallsReleaseTheirPermits() {
    stopResponding();
    var kv = client.kv().async().withTimeout(Duration.ofMinutes(1));
    for (var round = 0; round < 3; round++) {
      var calls = new ArrayList<CompletableFuture<?>>();
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            var call = kv.put("a", "1");
            if (!call.isDone()) {
              calls.add(call);
            }
            return calls.size() == 10;
          });
      calls.forEach(call -> assertTrue(call.cancel(true)));
    }
  }

  @Test
  @SuppressWarnings("NullAway")
  void encodingFailureReleasesItsPermit() {
    var kv = client.kv();
    var bytes = Bytes.utf8("a");
    for (var i = 0; i < 10; i++) {
      assertThrows(NullPointerException.class, () -> kv.put(bytes, bytes, null));
      assertThrows(NullPointerException.class, () -> kv.async().put(bytes, bytes, null));
    }
    assertEquals(1, client.kv().async().put("a", "1").join().version());
  }

  @Test
  @SuppressWarnings("NullAway")
  void callThatFailsToStartDoesNotBlockOthers() {
    var kv = client.kv().async();
    client.awaitReady(Duration.ofSeconds(10));
    var invalid = kv.withReadPreference(null).get("a");
    var next = kv.get("a");
    assertInstanceOf(InternalException.class, failure(invalid.orTimeout(10, TimeUnit.SECONDS)));
    assertFalse(next.join().found());
  }

  @Test
  void completesFuturesWhenTheCallbackExecutorFails() {
    Executor failing =
        task -> {
          throw new IllegalStateException("no thread available");
        };
    try (var other = cluster.client().callbackExecutor(failing).build()) {
      var put = other.kv().async().put("a", "1");
      assertEquals(1, put.orTimeout(10, TimeUnit.SECONDS).join().version());
    }
  }

  @Test
  void callbacksMayBlock() {
    var kv = client.kv();
    var chained = kv.async().put("a", "1").thenApply(put -> kv.get("a").valueString());
    assertEquals("1", chained.join().orElseThrow());
  }

  @Test
  void closeFailsPendingCalls() {
    stopResponding();
    var pending = client.kv().async().withTimeout(Duration.ofMinutes(1)).put("a", "1");
    await().until(() -> cluster.received().count() == 2);
    client.close();
    var failed = assertInstanceOf(UnavailableException.class, failure(pending));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    var after = assertThrows(UnavailableException.class, () -> client.kv().put("a", "1"));
    assertEquals(Outcome.NOT_APPLIED, after.outcome());
    assertInstanceOf(UnavailableException.class, failure(client.kv().async().get("a")));
  }

  @Test
  void noThreadOutlivesItsClient() {
    for (var i = 0; i < 3; i++) {
      try (var other = cluster.client().build()) {
        var unused = other.kv().put("a", "1");
      }
    }
    client.close();
    await()
        .atMost(Duration.ofSeconds(10))
        .until(() -> threads("quorate-client-") + threads("globalEvent") == 0);
  }

  /** With an I/O thread each, a burst of new clients starves itself until its calls time out. */
  @Test
  void manyClientsShareALimitedNumberOfIoThreads() {
    var limit = 2 * Runtime.getRuntime().availableProcessors();
    var clients = Stream.generate(() -> cluster.client().build()).limit(3L * limit).toList();
    try {
      var puts = clients.stream().map(other -> other.kv().async().put("a", "1")).toList();
      puts.forEach(CompletableFuture::join);
      await().until(() -> threads("quorate-client-io") <= limit);

      // Closing a client does not affect those that share its thread.
      clients.subList(0, 2 * limit).forEach(QuorateClient::close);
      for (var other : clients.subList(2 * limit, 3 * limit)) {
        assertTrue(other.kv().get("a").found());
      }
      // Nor does a closed client keep using that thread.
      for (var closed : clients.subList(0, 2 * limit)) {
        await()
            .untilAsserted(() ->
                assertEquals(
                    ErrorCode.CANCELLED,
                    assertThrows(QuorateException.class, () -> closed.replication().planPromotion())
                        .code()));
      }
    } finally {
      clients.forEach(QuorateClient::close);
    }
  }

  private static long threads(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(prefix))
        .count();
  }
}
