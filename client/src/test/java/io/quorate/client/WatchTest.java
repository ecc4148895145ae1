package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.quorate.client.FakeWatch.Cut;
import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Tests how a watch is routed, resumed and ended. */
@Timeout(60)
class WatchTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final FakeCluster cluster = new FakeCluster(3);
  private final FakeWatch server = cluster.watch;
  private final QuorateClient client = cluster.client().timeout(TIMEOUT).build();
  private final WatchBuilder all = client.kv().watchPrefix("");

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private static List<Long> take(Watch watch, int count) {
    var revisions = new ArrayList<Long>();
    while (revisions.size() < count) {
      revisions.add(watch.poll(TIMEOUT).orElseThrow().revision());
    }
    return revisions;
  }

  private FakeWatch.Attempt lastAttempt() {
    return server.attempts.get(server.attempts.size() - 1);
  }

  private FakeNode servingNode() {
    return cluster.node(Integer.parseInt(lastAttempt().node().substring(1)));
  }

  /** A cut after the first response and before the first event must not move the start. */
  @ParameterizedTest
  @EnumSource
  void aWatchFromNowSurvivesACutAtEveryResponse(Cut cut) {
    for (var responses = 0; responses <= 4; responses++) {
      server.append(3, 0);
      server.cutAfter(responses, cut);
      try (var watch = all.open()) {
        var expected = server.append(8, 0);
        assertEquals(expected, take(watch, 8), "cut after " + responses);
        assertEquals(server.append(1, 0), take(watch, 1), "cut after " + responses);
        assertEquals(responses + 1, server.cuts());
      }
      await().until(() -> server.streams() == 0);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aSnapshotSurvivesACutAtEveryResponseAndCompletesOnce(Cut cut) {
    server.append(3, 0);
    server.endSnapshot();
    server.append(3, 0);
    for (var responses = 0; responses <= 4; responses++) {
      server.cutAfter(responses, cut);
      try (var watch = all.withSnapshot().open()) {
        assertEquals(List.of(1L, 2L, 3L), take(watch, 3));
        assertEquals(WatchEvent.Type.SNAPSHOT_COMPLETE, watch.poll(TIMEOUT).orElseThrow().type());
        assertEquals(List.of(5L, 6L, 7L), take(watch, 3));
        assertEquals(responses + 1, server.cuts());
      }
    }
  }

  @Test
  @Tag("integration") // slow
  void theWarningAboutAnOutageStatesItsCauseOnce() {
    var warning = new CompletableFuture<String>();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            warning.complete(event.getFormattedMessage());
          }
        };
    appender.start();
    var logger = (Logger) LoggerFactory.getLogger("io.quorate.client.internal.WatchCall");
    logger.addAppender(appender);
    client.awaitReady(TIMEOUT);
    try (var watch = client.kv().withTimeout(Duration.ofSeconds(2)).watchPrefix("").open()) {
      assertEquals(server.append(1, 0), take(watch, 1));
      server.refusal = node -> ErrorCode.UNAVAILABLE;
      servingNode().kill();
      await().atMost(TIMEOUT).until(warning::isDone);
      assertEquals(
          "a watch is disconnected and keeps trying to resume: UNAVAILABLE scripted",
          warning.join());
    } finally {
      logger.detachAppender(appender);
    }
  }

  @Test
  void theCursorMovesOnlyWithDeliveredEvents() {
    String cursor;
    try (var watch = all.open()) {
      cursor = watch.cursor();
      server.append(5, 0);
      assertTrue(watch.iterator().hasNext());
      assertEquals(cursor, watch.cursor());
    }
    for (var revision = 1L; revision <= 5; revision++) {
      var watch = all.resumeAfter(cursor).open();
      assertEquals(revision, watch.iterator().next().revision());
      watch.close();
      cursor = watch.cursor();
    }
  }

  @Test
  void progressMarksMoveTheCursorAndAreEventsOnlyOnRequest() {
    try (var plain = all.open();
        var marked = all.withProgress().open()) {
      server.skipChange();
      assertEquals(List.of(0L, 1L), take(marked, 2));
      await().until(() -> plain.poll(Duration.ZERO).isEmpty() && plain.cursor().equals("1"));
    }
  }

  @Test
  void deliversATransactionThatIsLargerThanTheBuffers() {
    try (var watch = all.open()) {
      assertEquals(server.append(6, 3 << 20), take(watch, 6));
    }
  }

  @Test
  void aSlowConsumerStopsTheNodeAndDelaysNothingElse() {
    try (var slow = all.open()) {
      var expected = server.append(400, 100_000);
      await().until(() -> server.sentBytes() > 4 << 20);
      client.kv().put("key", "value");
      try (var other = all.open()) {
        assertEquals(server.append(1, 0), take(other, 1));
      }
      await().during(Duration.ofMillis(300)).until(() -> server.sentBytes() < 7 << 20);
      servingNode().kill();
      assertEquals(expected, take(slow, 400));
    }
  }

  @Test
  @Tag("integration") // slow
  void leavesANodeThatHasFallenSilent() {
    try (var watch = all.open()) {
      var silent = servingNode();
      silent.freeze();
      assertEquals(server.append(3, 0), take(watch, 3));
      assertNotEquals(silent, servingNode());
    }
  }

  @Test
  void keepsResumingForLongerThanTheTimeout() {
    client.awaitReady(TIMEOUT);
    all.open().close();
    try (var watch = client.kv().withTimeout(Duration.ofMillis(500)).watch("key").open()) {
      List.of(1, 2, 3).forEach(number -> cluster.node(number).kill());
      var expected = server.append(3, 0);
      assertEquals(Optional.empty(), watch.poll(Duration.ofMillis(700)));
      cluster.node(2).restart();
      assertEquals(expected, take(watch, 3));
    }
  }

  @Test
  void followsTheReadPreferenceAndTheRegion() {
    var mirror = cluster.addMirror("eu");
    client.awaitReady(TIMEOUT);
    client.kv().withReadPreference(ReadPreference.PRIMARY).watch("key").open().close();
    assertEquals("n1", lastAttempt().node());
    client.kv().withReadPreference(ReadPreference.SECONDARY).watch("key").open().close();
    assertNotEquals("n1", lastAttempt().node());
    try (var regional = cluster.client().region("eu").timeout(TIMEOUT).build();
        var watch = regional.collection("articles").watch().open()) {
      assertEquals("m1", lastAttempt().node());
      assertEquals("articles", lastAttempt().request().getCollection());
      mirror.kill();
      assertEquals(server.append(3, 0), take(watch, 3));
    }
  }

  @Test
  void aResumedWatchNoLongerDependsOnItsToken() {
    var token = client.kv().put("key", "value").write().token();
    try (var watch = client.kv().withToken(token).watch("key").startAfter(token).open()) {
      assertEquals(token.index(), lastAttempt().request().getAfter().getIndex());
      assertTrue(lastAttempt().request().getOptions().hasToken());
      server.failStreams(ErrorCode.UNAVAILABLE);
      assertEquals(server.append(1, 0), take(watch, 1));
      assertFalse(lastAttempt().request().getOptions().hasToken());
    }
  }

  @Test
  void aLostSessionTokenFailsOnlyOneWatch() {
    client.kv().put("key", "value");
    var builder = client.kv().withConsistency(Consistency.SESSION).watch("key");
    server.refusal =
        node -> lastAttempt().request().getOptions().hasToken() ? ErrorCode.WRITE_LOST : null;
    assertThrows(WriteLostException.class, builder::open);
    builder.open().close();
  }

  @ParameterizedTest
  @EnumSource(names = {"CURSOR_EXPIRED", "ROLLED_BACK", "WRONG_CLUSTER", "PERMISSION_DENIED"})
  void aFinalErrorFollowsTheEarlierEventsAndIsNotRetried(ErrorCode code) {
    try (var watch = all.open()) {
      var expected = server.append(3, 0);
      server.failStreams(code);
      assertEquals(expected, take(watch, 3));
      var error = assertThrows(QuorateException.class, () -> watch.iterator().hasNext());
      assertEquals(code.name(), error.code().name());
      assertEquals("3", watch.cursor());
    }
    server.refusal = node -> code;
    assertEquals(code.name(), assertThrows(QuorateException.class, all::open).code().name());
    assertEquals(2, server.attempts.size());
  }

  @Test
  void theWatchLimitFailsANewWatchPromptlyButNotAnEstablishedOne() {
    try (var watch = all.open()) {
      server.refusal = node -> ErrorCode.OVERLOADED;
      assertThrows(OverloadedException.class, all::open);
      assertTrue(server.attempts.size() <= 5, server.attempts::toString);
      server.failStreams(ErrorCode.UNAVAILABLE);
      await().until(() -> server.attempts.size() > 10);
      server.refusal = node -> null;
      assertEquals(server.append(1, 0), take(watch, 1));
    }
  }

  @Test
  void aWatchThatNoNodeAcceptsTimesOutWithTheReason() {
    all.open().close();
    server.refusal = node -> ErrorCode.STALENESS_NOT_MET;
    var builder = client.kv().withTimeout(Duration.ofMillis(500)).watch("key");
    assertThrows(StalenessNotMetException.class, builder::open);
  }

  @Test
  void anInterruptLeavesTheWatchOpen() {
    try (var watch = all.open()) {
      Thread.currentThread().interrupt();
      assertThrows(CancelledException.class, () -> watch.poll(TIMEOUT));
      assertTrue(Thread.interrupted());
      server.append(2, 0);
      assertEquals(List.of(1L, 2L), take(watch, 2));
    }
  }

  @Test
  void closingTheClientEndsItsWatches() {
    var watch = all.open();
    var waiting = CompletableFuture.supplyAsync(watch.iterator()::hasNext);
    client.close();
    assertFalse(waiting.join());
    assertThrows(UnavailableException.class, all::open);
  }
}
