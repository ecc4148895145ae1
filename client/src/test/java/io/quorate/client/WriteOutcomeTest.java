package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.client.internal.Results;
import io.quorate.proto.v1.DeleteRangeResult;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the outcome that a write reports when nodes, responses or streams are lost. A write that
 * may have been applied must never be reported as NOT_APPLIED.
 */
class WriteOutcomeTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(400);

  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();
  private final AtomicInteger writes = new AtomicInteger();

  @BeforeEach
  void open() {
    client.awaitReady(Duration.ofSeconds(10));
    var unused = kv.put("opens", "the session");
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private static boolean isUserWrite(Request request) {
    return request.hasWrite() && request.getWrite().getSessionId() != 0;
  }

  /**
   * Makes the fake cluster handle the first write request as {@code first} specifies, and all later
   * write requests as {@code others} specifies.
   */
  private void script(Reaction first, Reaction others) {
    cluster.script((node, request) ->
        !isUserWrite(request) ? Reaction.SERVE : writes.getAndIncrement() == 0 ? first : others);
  }

  private long sequencesOf(String key) {
    return cluster
        .received()
        .filter(write -> write.getOperation().getPut().getKey().toStringUtf8().equals(key))
        .map(WriteRequest::getSequence)
        .distinct()
        .count();
  }

  @Test
  void retriesAfterALostResponseAndAppliesOnce() {
    script(Reaction.APPLY_SILENTLY, Reaction.SERVE);
    var put = kv.put("a", "1");
    assertTrue(put.write().duplicate());
    assertEquals(1, put.version());
    assertEquals(1, sequencesOf("a"));
    assertEquals(2, cluster.applied().size());
  }

  @Test
  void retriesWithTheSameSequenceWhenTheStreamCloses() {
    script(Reaction.APPLY_AND_CLOSE, Reaction.SERVE);
    var put = kv.put("a", "1");
    assertTrue(put.write().duplicate());
    assertEquals(1, sequencesOf("a"));
    assertEquals(2, cluster.applied().size());
  }

  @Test
  void unansweredWriteTimesOutWithUnknownOutcome() {
    script(Reaction.IGNORE, Reaction.IGNORE);
    var startNanos = System.nanoTime();
    var failed =
        assertThrows(
            QuorateTimeoutException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    var tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    assertTrue(failed.operationId().isPresent());
    assertFalse(failed.attempts().isEmpty());
    assertTrue(failed.toString().contains(": timed out after 400 ms"), failed::toString);
    assertTrue(
        tookMs >= SHORT_TIMEOUT.toMillis() && tookMs < SHORT_TIMEOUT.toMillis() + 1_000,
        tookMs + " ms");
  }

  @Test
  void timeoutDuringARetryReportsTheEarlierError() {
    script(Reaction.error(ErrorCode.TIMEOUT), Reaction.IGNORE);
    var failed =
        assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    assertTrue(failed.toString().contains("scripted"), failed::toString);
  }

  @Test
  void outcomeStaysUnknownAfterLaterRejections() {
    script(Reaction.CLOSE, Reaction.error(ErrorCode.UNAVAILABLE));
    var failed =
        assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    assertTrue(writes.get() > 1, "the write should have been retried");
  }

  @Test
  void permanentRejectionAfterALostAttemptIsUnknown() {
    script(Reaction.CLOSE, Reaction.error(ErrorCode.TOO_LARGE));
    var failed = assertThrows(TooLargeException.class, () -> kv.put("a", "1"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
  }

  /**
   * Verifies that a write is reported as not applied if every attempt was rejected. The client
   * reports an unknown outcome if it times out in the middle of an attempt, so the test repeats the
   * write until the timeout falls between two attempts.
   */
  @Test
  void writeRejectedOnEveryAttemptIsNotApplied() {
    var rejection = Reaction.error(ErrorCode.UNAVAILABLE);
    script(rejection, rejection);
    var calls = 0;
    QuorateException failed;
    do {
      failed =
          assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    } while (failed.outcome() == Outcome.UNKNOWN && ++calls < 20);
    assertInstanceOf(UnavailableException.class, failed);
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    assertTrue(failed.retryable());
  }

  @Test
  void unsentWriteIsNotApplied() {
    cluster.node(1).kill();
    cluster.node(2).kill();
    cluster.node(3).kill();
    // This read makes the client notice that all nodes are down.
    assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).get("a"));
    var failed =
        assertThrows(UnavailableException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    assertFalse(failed.attempts().isEmpty());
  }

  @Test
  void rejectsAnOversizedWriteLocallyWithoutAffectingOthers() {
    var failed = assertThrows(TooLargeException.class, () -> kv.put("a", new byte[5 << 20]));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    var puts = new ArrayList<CompletableFuture<PutResult>>();
    for (var i = 0; i < 12; i++) {
      puts.add(kv.async().put(Bytes.utf8("big" + i), Bytes.of(new byte[1 << 20])));
    }
    puts.forEach(put -> assertEquals(1, put.join().version()));
    assertTrue(
        cluster.node(1).largestFrame() < 4 << 20, "frames must stay below gRPC's 4 MiB limit");
  }

  @Test
  void mismatchedResponseIsNotAnAcknowledgment() {
    var emptyReply = new Reaction(false, FakeCluster.ResponseMode.REPLY, null, 0);
    script(emptyReply, emptyReply);
    var failed = assertThrows(InternalException.class, () -> kv.put("a", "1"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
  }

  @Test
  void recordedRejectionAlsoCoversEarlierAttempts() {
    var unused = kv.put("a", "1");
    script(Reaction.CLOSE, Reaction.SERVE);
    var failed =
        assertThrows(
            PreconditionFailedException.class,
            () -> kv.put("a", "2", PutOptions.defaults().ifVersion(7)));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
  }

  @Test
  void lostLeadershipIsRetriedWithTheSameSequence() {
    script(Reaction.error(ErrorCode.LEADERSHIP_LOST), Reaction.SERVE);
    assertEquals(1, kv.put("a", "1").version());
    assertEquals(1, sequencesOf("a"));
  }

  @Test
  void unmetConcernReportsAppliedWithTheResult() {
    var result =
        OperationResult.newBuilder()
            .setPut(io.quorate.proto.v1.PutResult.newBuilder().setVersion(5));
    script(Reaction.error(unmet(result).setIndex(42).setRequiredMembers(3)), Reaction.SERVE);
    var failed =
        assertThrows(
            ConcernNotMetException.class,
            () -> kv.withWriteConcern(WriteConcern.ALL).put("a", "1"));
    assertEquals(Outcome.APPLIED, failed.outcome());
    assertEquals(42, failed.index());
    assertEquals(3, failed.requiredMembers());
    assertEquals(new Results.Put(5, 0, Optional.empty()), failed.result().orElseThrow());
    assertEquals(failed.operationId(), failed.write().map(WriteInfo::operationId));
    assertEquals(1, writes.get());
  }

  private static Error.Builder unmet(OperationResult.Builder result) {
    return Error.newBuilder()
        .setCode(ErrorCode.CONCERN_NOT_MET)
        .setWrite(WriteReply.newBuilder().setResult(result));
  }

  private static OperationResult.Builder deleted(int keys, boolean more) {
    return OperationResult.newBuilder()
        .setDeleteRange(DeleteRangeResult.newBuilder().setDeleted(keys).setMore(more));
  }

  @Test
  void partialRangeDeleteIsNotReportedAsApplied() {
    script(Reaction.error(unmet(deleted(1000, true))), Reaction.SERVE);
    var partial = assertThrows(OutcomeUnknownException.class, () -> kv.deletePrefix("a"));
    assertEquals(Outcome.UNKNOWN, partial.outcome());
    assertTrue(partial.toString().contains(": 1000 keys had been deleted"), partial::toString);

    writes.set(0);
    script(Reaction.error(unmet(deleted(30, false))), Reaction.SERVE);
    var complete = assertThrows(ConcernNotMetException.class, () -> kv.deletePrefix("a"));
    assertEquals(Outcome.APPLIED, complete.outcome());
    assertEquals(30, ((OpResult.DeleteRange) complete.result().orElseThrow()).deleted());
  }

  @Test
  void resolveReportsAnAppliedWrite() {
    script(Reaction.APPLY_SILENTLY, Reaction.IGNORE);
    var failed =
        assertThrows(
            QuorateTimeoutException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    var resolution = client.resolve(failed.operationId().orElseThrow());
    assertTrue(resolution.applied());
    assertEquals(1, ((OpResult.Put) resolution.result().orElseThrow()).version());
  }

  @Test
  void resolveReportsAWriteThatWasNotApplied() {
    script(Reaction.IGNORE, Reaction.IGNORE);
    var failed =
        assertThrows(
            QuorateTimeoutException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    var resolution = client.resolve(failed.operationId().orElseThrow());
    assertEquals(Outcome.NOT_APPLIED, resolution.outcome());
    assertFalse(kv.get("a").found());
  }

  @Test
  void retainsAnUnknownWritesResultUntilResolved() {
    script(Reaction.APPLY_SILENTLY, Reaction.IGNORE);
    var failed =
        assertThrows(
            QuorateTimeoutException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("a", "1"));
    var operation = failed.operationId().orElseThrow();
    cluster.script((node, request) -> Reaction.SERVE);
    for (var i = 0; i < 10; i++) {
      var unused = kv.put("b", "1");
    }
    assertEquals(operation.sequence() - 1, lastAcknowledged());
    var unused = client.resolve(operation);
    unused = client.resolve(operation);
    var put = kv.put("b", "1");
    assertEquals(put.write().operationId().sequence() - 1, lastAcknowledged());
  }

  private long lastAcknowledged() {
    return cluster.applied().get(cluster.applied().size() - 1).getAcknowledged();
  }

  @Test
  void expiredSessionFailsOneCallAndIsThenReplaced() {
    var before = kv.put("a", "1").write().operationId().sessionId();
    cluster.expireSessions();
    var failed = assertThrows(SessionExpiredException.class, () -> kv.put("a", "2"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    var after = kv.put("a", "3").write().operationId().sessionId();
    assertTrue(after != before);
  }

  @Test
  void writeThatGetsNoSessionIsNotApplied() {
    cluster.script((node, request) ->
        request.getWrite().getOperation().hasOpenSession()
            ? Reaction.error(ErrorCode.LEADERSHIP_LOST)
            : Reaction.SERVE);
    try (var fresh = cluster.client().build()) {
      var failed =
          assertThrows(
              QuorateException.class, () -> fresh.kv().withTimeout(SHORT_TIMEOUT).put("a", "1"));
      assertEquals(Outcome.NOT_APPLIED, failed.outcome());
      assertInstanceOf(UnavailableException.class, failed);
      assertTrue(failed.toString().contains("could not open a session"), failed::toString);
    }
  }

  @Test
  void writeIsNotReportedAsCommittedBecauseItsSessionWas() {
    var available = new AtomicBoolean();
    cluster.script((node, request) ->
        request.getWrite().getOperation().hasOpenSession() && !available.get()
            ? Reaction.error(ErrorCode.CONCERN_NOT_MET)
            : Reaction.SERVE);
    try (var fresh = cluster.client().build()) {
      var failed =
          assertThrows(
              UnavailableException.class,
              () -> fresh.kv().withTimeout(SHORT_TIMEOUT).put("a", "1"));
      assertEquals(Outcome.NOT_APPLIED, failed.outcome());

      available.set(true);
      assertEquals(1, fresh.kv().put("a", "2").version());
    }
  }

  /**
   * Verifies that calls still report their outcomes while an application callback blocks the
   * client's event loop.
   */
  @Test
  @Tag("integration") // slow
  void reportsOutcomesWhenTheEventLoopIsBlocked() {
    var stalled = new AtomicBoolean();
    var unblock = new CompletableFuture<Void>();
    Runnable stall =
        () -> {
          stalled.set(true);
          unblock.join();
        };
    try (var blockedClient = cluster.client().callbackExecutor(Runnable::run).build()) {
      var unused = blockedClient.kv().put("opens", "the session");
      cluster.script((node, request) -> {
        if (!isUserWrite(request)) {
          return Reaction.SERVE;
        }
        var unusedRead = blockedClient.kv().async().get("a").thenRun(stall);
        return Reaction.IGNORE;
      });
      try {
        var shortTimeoutKv = blockedClient.kv().withTimeout(SHORT_TIMEOUT);
        var write = assertThrows(QuorateException.class, () -> shortTimeoutKv.put("a", "1"));
        assertEquals(Outcome.UNKNOWN, write.outcome());
        assertTrue(write.operationId().isPresent());
        await().until(stalled::get);
        var read = assertThrows(QuorateException.class, () -> shortTimeoutKv.get("a"));
        assertEquals(Outcome.NOT_APPLIED, read.outcome());
      } finally {
        unblock.complete(null);
      }
    }
  }

  @Test
  void honorsRetryAfterFromAnOverloadedNode() {
    var error = Error.newBuilder().setCode(ErrorCode.OVERLOADED).setRetryAfterMs(150);
    script(Reaction.error(error), Reaction.SERVE);
    var startNanos = System.nanoTime();
    assertEquals(1, kv.put("a", "1").version());
    assertTrue(System.nanoTime() - startNanos >= TimeUnit.MILLISECONDS.toNanos(150));
  }

  @Test
  void failsImmediatelyWhenRetryAfterExceedsTheDeadline() {
    var error = Error.newBuilder().setCode(ErrorCode.OVERLOADED).setRetryAfterMs(60_000);
    script(Reaction.error(error), Reaction.SERVE);
    var failed = assertThrows(OverloadedException.class, () -> kv.put("a", "1"));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    assertEquals(Duration.ofMinutes(1), failed.retryAfter().orElseThrow());
    assertEquals(1, writes.get());
  }

  @Test
  void sessionsAreClosedWithTheClient() {
    assertEquals(1, cluster.sessions());
    client.close();
    assertEquals(0, cluster.sessions());
  }
}
