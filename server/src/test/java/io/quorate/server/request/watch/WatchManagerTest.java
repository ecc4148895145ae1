package io.quorate.server.request.watch;

import static io.quorate.server.request.watch.TestWatch.describe;
import static io.quorate.server.request.watch.WatchedState.putOf;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.TestConfigs;
import io.quorate.server.request.watch.WatchManager.Tuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class WatchManagerTest {
  private static final Caller CLIENT = new Caller(Caller.Origin.CLIENT, "10.0.0.1:1");
  private static final String PREFIX = "prefix: 'a/' ";
  private static final String SNAPSHOT = "snapshot {} ";
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Tuning SMALL_BUFFER = new Tuning(16 << 10, LONG, LONG);
  private static final long NEXT_EPOCH = TermHistory.TERMS_PER_EPOCH + 1;
  private static final Command.Configure SETTINGS =
      new Command.Configure(1_000_000, 1L << 30, 3_600_000, 60_000, 1_000, 1 << 20);

  private final CloseableStack resources = new CloseableStack();
  @TempDir private Path directory;
  private int nodes;

  @AfterEach
  void close() {
    resources.close();
  }

  private WatchedState node() {
    return node(Tuning.DEFAULT);
  }

  private WatchedState node(Tuning tuning) {
    return resources.add(
        new WatchedState(directory.resolve("n" + nodes++), TestConfigs.DEFAULT, tuning));
  }

  private static WatchRequest request(String text) {
    return WatchedState.parse(text, WatchRequest.class);
  }

  private static String at(String cursor) {
    return "cursor: '" + cursor + "' ";
  }

  private static WatchRequest after(ConsistencyToken token) {
    return request(PREFIX).toBuilder().setAfter(token).build();
  }

  private TestWatch watch(WatchedState node, String request) {
    return watch(node, request(request));
  }

  private TestWatch watch(WatchedState node, WatchRequest request) {
    return resources.add(new TestWatch(node.watch(request, CLIENT).join()));
  }

  private static ErrorCode rejection(WatchedState node, String request) {
    return rejection(node.watch(request(request), CLIENT), request);
  }

  private static ErrorCode rejection(CompletableFuture<WatchStream> opening) {
    return rejection(opening, "the watch was accepted");
  }

  private static ErrorCode rejection(CompletableFuture<WatchStream> opening, String message) {
    Throwable cause = assertThrows(CompletionException.class, opening::join, message).getCause();
    return assertInstanceOf(RequestException.class, cause).error().getCode();
  }

  /** Returns the progress mark that an idle watch sends after a second. */
  private static WatchResponse nextMark(WatchedState node, TestWatch watch) {
    node.clock.advance(Duration.ofSeconds(1));
    return watch.next();
  }

  private static void putMany(WatchedState node, String prefix, int from, int to) {
    node.apply(IntStream.range(from, to).mapToObj(i -> putOf(prefix + (10_000 + i), "v")).toList());
  }

  @Test
  void eachTargetGetsItsOwnEventsAndTransactionBoundaries() {
    WatchedState node = node();
    node.put("a/old", "0");
    TestWatch prefix = watch(node, PREFIX);
    TestWatch key = watch(node, "key: 'a/1'");
    TestWatch all = watch(node, "prefix: '' keys_only: true");
    assertEquals("n1", prefix.first.getNode());

    node.write(
        "transaction { then { put { key: 'a/1' value: 'x' } } then { delete { key: 'a/old' } }"
            + " then { put { key: 'b' value: 'y' } } }",
        "put { key: 'a/10' value: 'z' }",
        "delete { key: 'a/missing' }",
        "lease_grant { ttl_ms: 5000 }");

    List<WatchEvent> events = prefix.events(3);
    assertEquals(List.of("PUT a/1=x", "DELETE a/old;", "PUT a/10=z;"), describe(events));
    assertEquals(prefix.first.getRevision() + 1, events.get(0).getRevision());
    assertEquals(events.get(0).getRevision(), events.get(1).getRevision());
    assertEquals(events.get(0).getRevision() + 1, events.get(2).getRevision());
    key.expect("PUT a/1=x;");
    all.expect("PUT a/1", "DELETE a/old", "PUT b;", "PUT a/10;");
    assertEquals(events, watch(node, PREFIX + at(prefix.first.getCursor())).events(3));
  }

  @Test
  void aRangeSelectsItsKeysInNewChangesOlderChangesAndSnapshots() {
    WatchedState node = node();
    String range = "range { start: 'a/2' end: 'a/4' } ";
    TestWatch bounded = watch(node, range);
    TestWatch open = watch(node, "range { start: 'a/4' }");
    watch(node, PREFIX).close();
    List.of("a/1", "a/2", "a/4", "b", "a/39").forEach(key -> node.put(key, ""));

    var expected = List.of("PUT a/2;", "PUT a/39;");
    assertEquals(expected, describe(bounded.events(2)));
    open.expect("PUT a/4;", "PUT b;");
    bounded.close();
    assertEquals(expected, describe(watch(node, range + "start_revision: 1").events(2)));
    assertEquals(expected, describe(watch(node, range + SNAPSHOT).snapshot()));
    assertEquals(ErrorCode.INVALID_ARGUMENT, rejection(node, "range { start: 'a' end: 'a' }"));
  }

  @Test
  void aWholeTransactionIsSplitNeitherByThePageSizeNorByALackOfMemory() {
    WatchedState node = node();
    String whole = PREFIX + "whole_transactions: true ";
    TestWatch first = watch(node, whole);
    TestWatch second = watch(node, whole);
    String large = "then { put { key: 'a/2' value: '" + "x".repeat(Page.MAX_BYTES) + "' } }";
    node.write(
        "transaction { then { put { key: 'a/1' } } " + large + " then { put { key: 'a/3' } } }",
        "put { key: 'a/4' }");

    assertEquals(3, first.next().getEventsCount());
    assertNull(second.stream.pollRecent(1000));
    first.close();
    second.close();
    assertEquals(3, watch(node, whole + "start_revision: 1").next().getEventsCount());
  }

  @Test
  void aLargeOperationArrivesInPagesAndOnlyItsLastMatchingEventEndsIt() {
    WatchedState node = node();
    node.apply(SETTINGS.withFlags(false, true, true));
    for (int first = 10_000; first < 40_000; first += 1_000) {
      node.apply(
          IntStream.range(first, first + 1_000)
              .mapToObj(i -> WatchedState.putOf("a/" + i, ""))
              .toList());
    }
    Map<TestWatch, Integer> counts =
        Map.of(
            watch(node, PREFIX + "whole_transactions: true"), 30_000,
            watch(node, "prefix: 'a/1'"), 10_000,
            watch(node, "prefix: 'a/2000'"), 10,
            watch(node, "key: 'a/10000'"), 1);
    TestWatch unaffected = watch(node, "prefix: 'b'");
    long revision =
        node.write("delete_range { start: 'a/' end: 'a0' complete: true }").getRevision();
    node.put("b", "");

    counts.forEach((watch, count) -> {
      var events = new ArrayList<WatchEvent>();
      while (events.size() < count) {
        var response = watch.next();
        assertTrue(response.getEventsCount() < 10_000);
        events.addAll(response.getEventsList());
        assertEquals(events.size() == count, response.getRevision() >= revision);
      }
      assertEquals((long) count, events.stream().map(WatchEvent::getKv).distinct().count());
      assertEquals(
          List.of(events.getLast()),
          events.stream().filter(WatchEvent::getLastInTransaction).toList());
    });
    unaffected.expect("PUT b;");
  }

  @Test
  void requestedProgressArrivesWithoutDelayAndBeforeLaterEvents() {
    WatchedState node = node();
    TestWatch busy = watch(node, PREFIX);
    TestWatch idle = watch(node, "key: 'idle'");
    long revision = busy.first.getRevision() + 2;
    busy.stream.requestProgress(revision);
    idle.stream.requestProgress(revision);
    node.write("put { key: 'a/1' }", "put { key: 'b' }", "put { key: 'a/2' }");

    assertEquals(revision + 1, idle.next().getRevision());
    WatchResponse progress = busy.next();
    assertEquals(revision, progress.getRevision());
    assertEquals(List.of("PUT a/1;"), describe(progress.getEventsList()));
    busy.expect("PUT a/2;");
  }

  @Test
  void withEtcdsApiAWatchCanStartAtTheRevisionOfALongIdleCluster() {
    WatchedState node = node();
    node.apply(SETTINGS.withFlags(false, true, true));
    long old = node.put("a/1", "x").getRevision();
    node.timeMs += Duration.ofDays(1).toMillis();
    node.put("a/1", "y");
    node.timeMs += Duration.ofDays(1).toMillis();
    node.apply(new Command.Noop());

    String request = PREFIX + "previous: true start_revision: ";
    watch(node, request + (old + 1)).expect("PUT a/1=y;");
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, request + old));
  }

  @Test
  void onlyAWatchThatAsksGetsPreviousValues() {
    WatchedState node = node();
    node.apply(SETTINGS.withFlags(false, true, false));
    TestWatch plain = watch(node, PREFIX);
    TestWatch full = watch(node, PREFIX + "previous: true");
    TestWatch keys = watch(node, PREFIX + "previous: true keys_only: true");
    node.put("a/1", "x");
    node.put("a/1", "y");
    node.write("delete { key: 'a/1' }");

    assertEquals(0, plain.events(3).stream().filter(WatchEvent::hasPrevious).count());
    assertEquals(
        List.of("PUT a/1=x;", "PUT a/1=y;", "DELETE a/1;"),
        describe(watch(node, PREFIX + "start_revision: 1").events(3)));
    for (TestWatch watch :
        List.of(full, keys, watch(node, PREFIX + "previous: true start_revision: 1"))) {
      List<WatchEvent> events = watch.events(3);
      assertFalse(events.get(0).hasPrevious());
      assertEquals(events.get(0).getKv(), events.get(1).getPrevious());
      assertEquals(events.get(1).getKv(), events.get(2).getPrevious());
    }
    assertEquals(ErrorCode.INVALID_ARGUMENT, rejection(node, "collection: 'c' previous: true"));
  }

  @Test
  void aWatchFailsInsteadOfOmittingAPreviousValue() {
    WatchedState node = node();
    String request = PREFIX + "previous: true ";
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, request));
    node.apply(SETTINGS.withFlags(false, true, false));
    node.put("a/1", "x");
    TestWatch watch = watch(node, request);
    node.apply(SETTINGS, putOf("a/1", "y"), SETTINGS.withFlags(false, true, false));

    assertEquals(
        ErrorCode.CURSOR_EXPIRED,
        assertThrows(RequestException.class, watch::next).error().getCode());
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, request + "start_revision: 3"));
    assertFalse(watch(node, request + SNAPSHOT).events(1).getFirst().hasPrevious());
    node.put("a/1", "z");
    WatchEvent event = watch(node, request + "start_revision: 4").events(1).getFirst();
    assertEquals("y", event.getPrevious().getValue().toStringUtf8());
  }

  @Test
  void anExpiryIsDistinguishedFromADeleteAndARevokedLease() {
    WatchedState node = node();
    node.write(
        "lease_grant { lease_id: 1 ttl_ms: 1000 }",
        "lease_grant { lease_id: 2 ttl_ms: 60000 }",
        "put { key: 'a/leased' lease_id: 1 }",
        "put { key: 'a/revoked' lease_id: 2 }",
        "put { key: 'a/ttl' ttl_ms: 10 }");
    TestWatch watch = watch(node, PREFIX);
    node.timeMs += 2_000;
    node.apply(new Command.ExpireLeases(10));
    node.write("lease_revoke { lease_id: 2 }", "put { key: 'a/ttl' value: 'new' }");
    watch.expect("EXPIRE a/leased;", "DELETE a/revoked;", "EXPIRE a/ttl;", "PUT a/ttl=new;");
  }

  @Test
  void aCollectionWatchSeesDocumentsWithoutVectorsAndTheDrop() {
    WatchedState node = node();
    TestWatch watch = watch(node, "collection: 'docs'");
    String document =
        "documents { id: 'd' vector: 1 metadata { fields { name: 'n' value { text: 'x' } } } }";
    node.write(
        "create_collection { collection { name: 'docs' dimension: 1 } }",
        "create_collection { collection { name: 'other' dimension: 1 } }",
        "put { key: 'docs' }",
        "put_documents { collection: 'other' " + document + " }",
        "put_documents { collection: 'docs' " + document + " }",
        "put_documents { collection: 'docs' " + document + " }");
    var stored = watch.events(2).getLast().getDocument();
    assertTrue(stored.getVectorOmitted(), "writing the document back must not erase its vector");
    assertEquals(
        stored, watch(node, SNAPSHOT + "collection: 'docs'").snapshot().getFirst().getDocument());

    node.write(
        "delete_documents { collection: 'docs' ids: 'd' }", "drop_collection { name: 'docs' }");
    watch.expect("DELETE d;", "DROP ;");
    assertEquals(List.of(), watch(node, SNAPSHOT + "collection: 'docs'").snapshot());
  }

  @Test
  void progressMarksMoveTheCursorOfAnIdleWatchPastOtherChanges() {
    WatchedState node = node();
    node.retain(1_000, Long.MAX_VALUE);
    TestWatch idle = watch(node, PREFIX);
    TestWatch other = watch(node, "prefix: 'b/'");
    long revision = 0;
    for (int i = 0; i < 2_000; i += 100) {
      putMany(node, "b/", i, i + 100);
      revision = other.events(100).getLast().getRevision();
    }
    WatchResponse mark = nextMark(node, idle);
    while (mark.getRevision() != revision) {
      mark = nextMark(node, idle);
    }
    node.put("a/1", "x");
    watch(node, PREFIX + at(mark.getCursor())).expect("PUT a/1=x;");
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, PREFIX + at(idle.first.getCursor())));
  }

  @Test
  void aLargeTransactionIsSplitAndResumesAtEveryEvent() {
    WatchedState node = node();
    putMany(node, "a/", 0, 1_000);
    TestWatch watch = watch(node, PREFIX);
    node.write("delete_range { start: 'a/' end: 'a0' limit: 1000 }");

    List<WatchEvent> events = new ArrayList<>(watch.next().getEventsList());
    assertTrue(events.size() < 1_000);
    events.addAll(watch.events(1_000 - events.size()));
    assertEquals(
        List.of(events.getLast()),
        events.stream().filter(WatchEvent::getLastInTransaction).toList());
    for (int i : new int[] {0, 23, 24, 500, 998}) {
      TestWatch resumed = watch(node, PREFIX + at(events.get(i).getCursor()));
      assertEquals(watch.first.getRevision(), resumed.first.getRevision(), "still incomplete");
      assertEquals(events.subList(i + 1, 1_000), resumed.events(999 - i));
    }
    assertEquals(events.getLast().getRevision(), nextMark(node, watch).getRevision());
  }

  @Test
  void aSlowConsumerCatchesUpFromTheLogAndRejoinsTheFeed() {
    WatchedState node = node(SMALL_BUFFER);
    TestWatch fast = watch(node, PREFIX);
    TestWatch slow = watch(node, PREFIX);
    var expected = new ArrayList<WatchEvent>();
    for (int i = 0; i < 3_000; i += 10) {
      putMany(node, "a/", i, i + 10);
      node.put("b", "other");
      expected.addAll(fast.events(10));
    }
    assertEquals(1, node.watches.catchingUp());
    assertTrue(node.engine.openViews() <= 2, "only the dispatcher and its leader check open views");

    assertEquals(expected, slow.events(3_000));
    node.put("a/last", "x");
    slow.expect("PUT a/last=x;");
    assertEquals(0, node.watches.catchingUp());
  }

  @Test
  void trimmedChangesAreNeverSkipped() {
    WatchedState node = node(SMALL_BUFFER);
    node.retain(1_000, Long.MAX_VALUE);
    TestWatch slow = watch(node, PREFIX);
    TestWatch fast = watch(node, PREFIX);
    var events = new ArrayList<WatchEvent>();
    for (int i = 0; i < 1_500; i += 20) {
      putMany(node, "a/", i, i + 20);
      events.addAll(fast.events(20));
    }
    assertEquals(ErrorCode.CURSOR_EXPIRED, slow.failure().getCode());

    // Event n has the counter n + 1, so this is the last event that was trimmed.
    int border = (int) node.engine.stats().firstChange() - 2;
    assertEquals(
        events.subList(border + 1, 1_500),
        watch(node, PREFIX + at(events.get(border).getCursor())).events(1_499 - border));
    assertEquals(
        ErrorCode.CURSOR_EXPIRED, rejection(node, PREFIX + at(events.get(border - 1).getCursor())));
  }

  @Test
  void anEntryThatIsTrimmedAtOnceEndsItsWatches() {
    WatchedState node = node();
    node.retain(1, Long.MAX_VALUE);
    TestWatch watch = watch(node, PREFIX);
    putMany(node, "a/", 0, 2);
    assertEquals(ErrorCode.CURSOR_EXPIRED, watch.failure().getCode());

    TestWatch later = watch(node, PREFIX);
    node.put("a/1", "x");
    later.expect("PUT a/1=x;");
  }

  @Test
  void aQuietClusterResumesAfterAllOfItsChangesHaveAgedOut() {
    WatchedState node = node();
    node.retain(1_000, 60_000);
    ConsistencyToken beforeLast = node.put("a/1", "x");
    ConsistencyToken atLast = node.put("a/2", "y");
    String cursor = watch(node, PREFIX).first.getCursor();
    node.timeMs += 120_000;
    node.apply(new Command.Noop());
    assertEquals(3, node.engine.stats().firstChange(), "the change log is empty");
    assertEquals(cursor, watch(node, PREFIX).first.getCursor());

    node.put("a/3", "z");
    watch(node, PREFIX + at(cursor)).expect("PUT a/3=z;");
    watch(node, after(atLast)).expect("PUT a/3=z;");
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node.watch(after(beforeLast), CLIENT)));
  }

  @Test
  void aWatchStartsAfterEveryToken() {
    WatchedState node = node();
    var tokens = new ArrayList<ConsistencyToken>();
    for (int i = 0; i < 40; i++) {
      tokens.add(node.apply(putOf("a/" + i, "x"), putOf("b", "y")));
    }
    node.put("a/40", "x");
    for (int i = 0; i < 40; i++) {
      TestWatch watch = watch(node, after(tokens.get(i)));
      WatchEvent next = watch.events(40 - i).getFirst();
      assertEquals("PUT a/" + (i + 1) + "=x;", describe(next));
      assertEquals(next.getRevision() - 1, watch.first.getRevision());
    }
  }

  private static String atRevision(long revision) {
    return PREFIX + "start_revision: " + revision + " ";
  }

  @Test
  void aWatchStartsAtEveryRevisionOfALogEntry() {
    WatchedState node = node();
    TestWatch all = watch(node, PREFIX);
    for (int i = 0; i < 10; i++) {
      node.write(
          "put { key: 'a/1' }",
          "lease_grant { ttl_ms: 5000 }",
          "transaction { then { put { key: 'a/2' } } then { delete { key: 'a/1' } } }",
          "delete { key: 'a/missing' }",
          "put { key: 'b' }");
    }
    List<WatchEvent> events = all.events(30);
    for (long revision = 1; revision <= node.engine.revision() + 1; revision++) {
      long start = revision;
      var expected = events.stream().filter(event -> event.getRevision() >= start).toList();
      TestWatch watch = watch(node, atRevision(start));
      assertEquals(Math.max(1, start - 1), watch.first.getRevision());
      assertEquals(expected, watch.events(expected.size()));
      assertEquals(
          expected, watch(node, PREFIX + at(watch.first.getCursor())).events(expected.size()));
    }
    assertEquals(
        ErrorCode.FUTURE_REVISION, rejection(node, atRevision(node.engine.revision() + 2)));
    assertEquals(ErrorCode.FUTURE_REVISION, rejection(node, atRevision(Long.MAX_VALUE)));
    assertEquals(ErrorCode.INVALID_ARGUMENT, rejection(node, atRevision(0)));
  }

  @Test
  void aTentativePutIsFoundByItsPositionInTheEntry() {
    WatchedState node = node();
    var token = node.apply(putOf("a/1", "x"), putOf("a/2", "y"), putOf("a/3", "z")).toBuilder();
    watch(node, after(token.clearRevision().setOperation(2).build())).expect("PUT a/3=z;");
  }

  @Test
  void aRevisionExpiresOnlyIfAChangeAtOrAfterItWasTrimmed() {
    WatchedState node = node();
    node.retain(1_000, 60_000);
    node.apply(putOf("a/1", "x"), putOf("a/2", "y"));
    long last = node.engine.revision();
    node.term = NEXT_EPOCH;
    node.write("lease_grant { ttl_ms: 5000 }");
    node.timeMs += 120_000;
    node.put("a/3", "z");
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, atRevision(last)));
    watch(node, atRevision(last + 1)).expect("PUT a/3=z;");
  }

  @Test
  void aRevisionOfADiscardedHistoryIsRolledBack() {
    WatchedState node = node();
    node.put("a/kept", "x");
    long kept = node.engine.revision();
    String afterLostWrite = atRevision(kept + 2);
    node.term = NEXT_EPOCH;
    node.engine.advance(NEXT_EPOCH, node.engine.applied().index() + 1);
    node.state.applied(node.engine.applied());
    assertEquals(ErrorCode.ROLLED_BACK, rejection(node, afterLostWrite), "before the jump");

    node.put("a/new", "1");
    long first = node.engine.revision();
    node.term += TermHistory.TERMS_PER_EPOCH;
    node.put("a/new", "2");
    for (String lost : List.of(afterLostWrite, atRevision(first - 2), atRevision(first + 2))) {
      assertEquals(ErrorCode.ROLLED_BACK, rejection(node, lost), lost);
    }
    watch(node, atRevision(kept + 1)).expect("PUT a/new=1;", "PUT a/new=2;");
    watch(node, atRevision(first)).expect("PUT a/new=1;", "PUT a/new=2;");
    watch(node, atRevision(first + 1)).expect("PUT a/new=2;");
  }

  @Test
  void aWatchStartsAtOrAfterTheTargetOfEveryJump() {
    WatchedState node = node();
    node.retain(1_000, 60_000);
    node.put("a/old", "x");
    var targets = new ArrayList<Long>();
    for (int i = 0; i < 3; i++) {
      node.term += TermHistory.TERMS_PER_EPOCH;
      node.apply(new Command.Noop());
      long target = node.engine.revision();
      targets.add(target);
      assertEquals(target, watch(node, atRevision(target)).first.getRevision());
    }
    // The changes before the jumps are trimmed.
    node.timeMs += 120_000;
    node.put("a/new", "1");
    for (long target : targets) {
      watch(node, atRevision(target)).expect("PUT a/new=1;");
      watch(node, atRevision(target + 1)).expect("PUT a/new=1;");
      assertEquals(ErrorCode.ROLLED_BACK, rejection(node, atRevision(target - 1)));
    }
    assertEquals(ErrorCode.ROLLED_BACK, rejection(node, atRevision(targets.getFirst() + 2)));
    assertEquals(ErrorCode.CURSOR_EXPIRED, rejection(node, atRevision(2)));
  }

  @Test
  void aWatchStartsAtTheRevisionOfAnEmptyStore() {
    WatchedState node = node();
    node.retain(1_000, 60_000);
    node.write("lease_grant { ttl_ms: 5000 }");
    node.timeMs += 120_000;
    node.put("a/1", "x");
    watch(node, atRevision(1)).expect("PUT a/1=x;");
  }

  @Test
  void aLaggingNodeNeverReportsACommittedRevisionAsFuture() {
    WatchedState leader = node();
    leader.put("a/1", "x");
    leader.put("a/2", "y");
    String request = atRevision(leader.engine.revision()) + "options { consistency: EVENTUAL }";

    WatchedState stuck = node(new Tuning(1 << 20, LONG, Duration.ofMillis(200)));
    stuck.leader = leader;
    assertEquals(ErrorCode.UNAVAILABLE, rejection(stuck, request));
    stuck.hasLeader = false;
    assertEquals(ErrorCode.UNAVAILABLE, rejection(stuck, request));

    WatchedState follower = node();
    follower.leader = leader;
    CompletableFuture<WatchStream> opening = follower.watch(request(request), CLIENT);
    follower.put("a/1", "x");
    follower.put("a/2", "y");
    resources.add(new TestWatch(opening.join())).expect("PUT a/2=y;");
  }

  @Test
  void theRevisionOfAProgressMarkFollowsAJumpAndNeverGoesBack() {
    WatchedState node = node();
    TestWatch earlier = watch(node, PREFIX);
    node.put("a/1", "x");
    earlier.expect("PUT a/1=x;");
    node.term = NEXT_EPOCH;
    node.apply(new Command.Noop());
    long base = node.engine.revision();
    TestWatch later = watch(node, PREFIX);
    assertEquals(base, later.first.getRevision());

    node.write("lease_grant { ttl_ms: 5000 }");
    assertEquals(base, nextMark(node, later).getRevision());
    await().until(() -> nextMark(node, earlier).getRevision() == base);
    assertEquals(base, nextMark(node, later).getRevision());

    node.term += TermHistory.TERMS_PER_EPOCH;
    node.apply(new Command.Noop());
    await().until(() -> nextMark(node, earlier).getRevision() == node.engine.revision());
  }

  private static void fillDisks(WatchedState node) {
    node.apply(SETTINGS.withFlags(true, false, false));
  }

  @Test
  void onFullDisksWatchesThatKeepUpSurviveALargeDelete() {
    WatchedState node = node();
    for (int i = 0; i < 20_000; i += 1_000) {
      putMany(node, "old/", i, i + 1_000);
    }
    node.put("a/1", "x");
    TestWatch unrelated = watch(node, PREFIX);
    TestWatch affected = watch(node, "prefix: 'old/'");
    fillDisks(node);
    for (int i = 0; i < 20; i++) {
      node.write("delete_range { start: 'old/' end: 'old0' limit: 1000 }");
    }
    node.write("delete { key: 'a/1' }");
    unrelated.expect("DELETE a/1;");
    assertEquals(20_000, affected.events(20_000).size());
  }

  @Test
  void onFullDisksAWatchThatFallsBehindRetainsNothingAndLearnsTheCause() {
    WatchedState node = node(SMALL_BUFFER);
    TestWatch slow = watch(node, PREFIX);
    putMany(node, "a/", 0, 1_000);
    await().until(() -> node.watches.catchingUp() == 1);
    fillDisks(node);
    node.timeMs += 6_000;
    node.apply(new Command.Noop());
    assertEquals(0, node.engine.stats().changeBytes());

    // The cause is still known after space has been freed.
    node.apply(SETTINGS);
    Error error = slow.failure();
    assertEquals(ErrorCode.CURSOR_EXPIRED, error.getCode());
    assertTrue(error.getMessage().contains("disks were full"), error.getMessage());
  }

  @Test
  void onFullDisksAStalledSnapshotKeepsNoDeletedData() {
    WatchedState node = node();
    putMany(node, "a/", 0, 1_000);
    TestWatch watch = watch(node, PREFIX + SNAPSHOT);
    int received = 0;
    while (received == 0) {
      received = watch.next().getEventsCount();
    }
    fillDisks(node);
    await().atMost(Duration.ofSeconds(10)).until(() -> node.engine.openViews() == 0);
    assertEquals(1_000, received + watch.snapshot().size());
  }

  @Test
  void badRequestsAndForeignCursorsGetTypedErrors() {
    WatchedState node = node();
    ConsistencyToken token = node.put("a/1", "x");
    String cursor = watch(node, PREFIX).first.getCursor();
    String changed =
        cursor.substring(0, 20) + (cursor.charAt(20) == 'A' ? 'B' : 'A') + cursor.substring(21);
    for (String bad :
        List.of("", "17", "not a cursor", cursor.substring(0, 24), cursor + "AAAA", changed)) {
      assertEquals(ErrorCode.INVALID_ARGUMENT, rejection(node, PREFIX + at(bad)), bad);
    }
    String inSnapshot = watch(node, PREFIX + SNAPSHOT).snapshot().getFirst().getCursor();
    for (String bad :
        List.of(
            "",
            "key: ''",
            "collection: 'a b'",
            PREFIX + "after {}",
            "prefix: 'b/' " + at(inSnapshot))) {
      assertEquals(ErrorCode.INVALID_ARGUMENT, rejection(node, bad), bad);
    }
    assertEquals(ErrorCode.TOO_LARGE, rejection(node, "prefix: '" + "k".repeat(16_385) + "'"));

    WatchedState other = node();
    other.groupId = "11111111-2222-4333-8444-555555555555";
    other.put("a/1", "x");
    assertEquals(ErrorCode.WRONG_CLUSTER, rejection(other, PREFIX + at(cursor)));
    assertEquals(ErrorCode.WRONG_CLUSTER, rejection(other.watch(after(token), CLIENT)));
    assertEquals(0, other.watches.openWatches());
  }

  @Test
  void aCursorAheadOfTheNodeWaitsUntilItCanBeJudged() {
    WatchedState leader = node();
    TestWatch origin = watch(leader, PREFIX);
    leader.put("a/1", "x");
    leader.put("a/2", "y");
    List<WatchEvent> events = origin.events(2);
    String request = PREFIX + at(events.getFirst().getCursor());

    WatchedState follower = node();
    CompletableFuture<WatchStream> opening = follower.watch(request(request), CLIENT);
    assertFalse(opening.isDone());
    follower.put("a/1", "x");
    follower.put("a/2", "y");
    assertEquals(events.subList(1, 2), resources.add(new TestWatch(opening.join())).events(1));

    WatchedState stuck = node(new Tuning(1 << 20, LONG, Duration.ofMillis(50)));
    assertEquals(ErrorCode.UNAVAILABLE, rejection(stuck, request));
  }

  @Test
  void aCursorOfADiscardedHistoryIsRolledBack() {
    WatchedState oldPrimary = node();
    TestWatch watch = watch(oldPrimary, PREFIX);
    oldPrimary.put("a/kept", "x");
    oldPrimary.apply(new Command.Noop());
    oldPrimary.apply(new Command.Noop());
    ConsistencyToken lostToken = oldPrimary.put("a/lost", "x");
    List<WatchEvent> events = watch.events(2);
    String lost = PREFIX + at(events.getLast().getCursor());

    WatchedState promoted = node();
    promoted.put("a/kept", "x");
    CompletableFuture<WatchStream> waiting = promoted.watch(request(lost), CLIENT);
    promoted.term = NEXT_EPOCH;
    promoted.put("a/new", "1");
    assertEquals(ErrorCode.ROLLED_BACK, rejection(waiting));

    // The new history now reuses both the index and the counter of the lost write.
    promoted.apply(new Command.Noop());
    promoted.put("a/new", "2");
    assertEquals(ErrorCode.ROLLED_BACK, rejection(promoted, lost));
    assertEquals(ErrorCode.ROLLED_BACK, rejection(promoted.watch(after(lostToken), CLIENT)));

    TestWatch unaffected = watch(promoted, PREFIX + at(events.getFirst().getCursor()));
    String current = unaffected.events(2).getFirst().getCursor();
    assertEquals(
        ErrorCode.UNAVAILABLE, rejection(oldPrimary, PREFIX + at(current)), "it is outdated");
  }

  @Test
  void historiesThatShareTermsAreToldApart() {
    WatchedState one = node();
    WatchedState two = node();
    two.wallOffsetMs = 7;
    TestWatch watch = watch(one, PREFIX);
    one.put("a/1", "one");
    two.put("a/1", "two");
    String request = PREFIX + at(watch.events(1).getFirst().getCursor());
    assertEquals(ErrorCode.ROLLED_BACK, rejection(two, request));
    two.put("a/2", "two");
    assertEquals(ErrorCode.ROLLED_BACK, rejection(two, request));
  }

  @Test
  void aSnapshotShowsOneRevisionAndIsFollowedByLaterChanges() {
    WatchedState node = node();
    putMany(node, "a/", 0, 1_000);
    node.put("b", "outside");
    TestWatch watch = watch(node, PREFIX + SNAPSHOT);
    List<WatchEvent> events = new ArrayList<>();
    while (events.isEmpty()) {
      events.addAll(watch.next().getEventsList());
    }
    node.write("delete { key: 'a/10000' }", "put { key: 'a/10999' value: 'new' }");

    events.addAll(watch.snapshot());
    assertEquals(1_000, events.size());
    assertTrue(events.stream().allMatch(WatchEvent::getSnapshot));
    assertEquals("PUT a/10999=v;", describe(events.getLast()));
    watch.expect("DELETE a/10000;", "PUT a/10999=new;");
    assertEquals(
        List.of("PUT a/10999=new;"), describe(watch(node, SNAPSHOT + "key: 'a/10999'").snapshot()));
    assertEquals(List.of(), watch(node, SNAPSHOT + "key: 'a/1099'").snapshot());
  }

  @Test
  void aWatchReportsNoRevisionUntilItsSnapshotIsComplete() {
    WatchedState node = node();
    node.put("a/1", "v");
    TestWatch watch = watch(node, PREFIX + SNAPSHOT);
    assertEquals(0, watch.first.getRevision());
    WatchEvent event = watch.events(1).getFirst();
    TestWatch resumed = watch(node, PREFIX + at(event.getCursor()));
    WatchResponse response = resumed.first;
    while (!response.getSnapshotComplete()) {
      assertEquals(0, response.getRevision());
      response = resumed.next();
    }
    assertEquals(event.getRevision(), response.getRevision());
  }

  @Test
  void aStalledSnapshotReleasesItsViewAndStillCompletes() {
    WatchedState node = node(new Tuning(1 << 20, Duration.ofMillis(200), LONG));
    putMany(node, "a/", 0, 1_000);
    TestWatch watch = watch(node, PREFIX + SNAPSHOT);
    List<WatchEvent> events = new ArrayList<>();
    while (events.isEmpty()) {
      events.addAll(watch.next().getEventsList());
    }
    await().until(() -> node.engine.openViews() == 0);
    node.write("delete { key: 'a/10000' }", "put { key: 'a/10999' value: 'new' }");

    List<WatchEvent> rest = watch.snapshot();
    assertEquals("DELETE a/10000;", describe(rest.getFirst()));
    assertEquals("PUT a/10999=new;", describe(rest.getLast()));
    assertEquals(1_001, events.size() + rest.size());
  }

  @Test
  void aSnapshotOfKeysResumesAtEveryEventUnderWrites() {
    resumeAtEveryEvent(PREFIX, "put { key: 'a/%s' }", "delete { key: 'a/%s' }");
  }

  @Test
  void aSnapshotOfDocumentsResumesAtEveryEventUnderWrites() {
    resumeAtEveryEvent(
        "collection: 'docs' ",
        "put_documents { collection: 'docs' documents { id: '%s' } }",
        "delete_documents { collection: 'docs' ids: '%s' }");
  }

  /** Takes one event from each stream, and checks that no write is missed or repeated. */
  private void resumeAtEveryEvent(String target, String put, String delete) {
    long seed = Long.getLong("seed", System.nanoTime());
    System.out.println("seed " + seed);
    var random = new Random(seed);
    WatchedState node = node();
    node.write("create_collection { collection { name: 'docs' } }");
    node.write(IntStream.range(0, 100).mapToObj(i -> put.formatted(2 * i)).toArray(String[]::new));

    Map<String, Long> copy = new TreeMap<>();
    Map<String, Long> versions = new HashMap<>();
    String start = SNAPSHOT;
    while (true) {
      WatchResponse response;
      try (var watch = new TestWatch(node.watch(request(target + start), CLIENT).join())) {
        if (random.nextBoolean()) {
          node.write((random.nextInt(3) == 0 ? delete : put).formatted(random.nextInt(200)));
        }
        do {
          response = watch.next();
        } while (response.getEventsCount() == 0 && !response.getSnapshotComplete());
        if (response.getSnapshotComplete()) {
          start = at(response.getCursor());
          break;
        }
      }
      applyTo(copy, versions, response.getEvents(0));
      start = at(response.getEvents(0).getCursor());
    }
    node.write(put.formatted("end"));
    TestWatch rest = watch(node, target + start);
    while (!copy.containsKey("end") && !copy.containsKey("a/end")) {
      rest.next().getEventsList().forEach(event -> applyTo(copy, versions, event));
    }
    Map<String, Long> expected = new TreeMap<>();
    watch(node, target + SNAPSHOT)
        .snapshot()
        .forEach(it -> expected.put(name(it), it.getRevision()));
    assertEquals(expected, copy);
  }

  private static String name(WatchEvent event) {
    return event.hasKv() ? event.getKv().getKey().toStringUtf8() : event.getDocument().getId();
  }

  private static void applyTo(
      Map<String, Long> copy, Map<String, Long> versions, WatchEvent event) {
    String name = name(event);
    long version = event.hasKv() ? event.getKv().getVersion() : event.getDocument().getVersion();
    if (event.getType() == WatchEvent.Type.DELETE) {
      assertNotEquals(null, copy.remove(name), name + " was deleted twice");
      assertEquals(versions.remove(name), version);
      return;
    }
    assertFalse(event.getSnapshot() && copy.containsKey(name), name + " is a duplicate");
    Long previous = versions.put(name, version);
    assertTrue(
        previous == null || previous + 1 == version, name + " skipped or repeated a version");
    copy.put(name, event.getRevision());
  }

  @Test
  void aNodeWithoutALeaderEndsAllButEventualWatches() {
    WatchedState node = node();
    TestWatch linearizable = watch(node, PREFIX);
    TestWatch eventual = watch(node, PREFIX + "options { consistency: EVENTUAL }");
    node.hasLeader = false;
    node.clock.advance(Duration.ofSeconds(3));
    assertEquals(ErrorCode.UNAVAILABLE, linearizable.failure().getCode());
    String resume = PREFIX + at(linearizable.first.getCursor());
    assertEquals(ErrorCode.UNAVAILABLE, rejection(node, resume));
    node.put("a/1", "x");
    eventual.expect("PUT a/1=x;");
    watch(node, resume + "options { consistency: EVENTUAL }").expect("PUT a/1=x;");
  }

  /** Waits until a new check of the leader has ended, which the start of the next one shows. */
  private static void awaitLeaderCheck(WatchedState node) {
    int before = node.readIndexes.get();
    await()
        .until(() -> {
          node.clock.advance(Duration.ofSeconds(3));
          return node.readIndexes.get() > before + 2;
        });
  }

  @Test
  void aLaggingNodeEndsItsWatchesUnlessItIsApplyingALargeWrite() {
    WatchedState node = node(new Tuning(1 << 20, LONG, Duration.ofMillis(50)));
    node.apply(SETTINGS.withFlags(false, true, true));
    for (int i = 0; i < 20; i++) {
      putMany(node, "b/", i * 1000, (i + 1) * 1000);
    }
    TestWatch watch = watch(node, PREFIX);
    WatchedState leader = node();
    while (leader.engine.applied().index() < node.engine.applied().index() + 3) {
      leader.put("c", "");
    }

    node.whileApplying =
        () -> {
          node.leader = leader;
          awaitLeaderCheck(node);
          node.leader = node;
          awaitLeaderCheck(node);
        };

    node.write("delete_range { start: 'b/' end: 'b0' complete: true }");
    node.whileApplying = () -> {};
    node.put("a/1", "x");
    watch.expect("PUT a/1=x;");

    node.leader = leader;
    node.clock.advance(Duration.ofSeconds(3));
    assertEquals(ErrorCode.UNAVAILABLE, watch.failure().getCode());
  }

  @Test
  void watchesEndWhenTheStateIsReplacedOrTheNodeHaltsOrStops() {
    WatchedState node = node();
    TestWatch replaced = watch(node, PREFIX);
    node.state.onClosed();
    node.state.onOpened(node.engine);
    assertEquals(ErrorCode.UNAVAILABLE, replaced.failure().getCode());
    TestWatch halted = watch(node, PREFIX + at(replaced.first.getCursor()));
    node.state.retire("it was removed");
    assertEquals(ErrorCode.UNAVAILABLE, halted.failure().getCode());

    WatchedState stopping = node();
    TestWatch stopped = watch(stopping, PREFIX);
    stopping.watches.close();
    assertEquals(ErrorCode.UNAVAILABLE, stopped.failure().getCode());
    assertEquals(ErrorCode.UNAVAILABLE, rejection(stopping, PREFIX));
  }

  @Test
  void rangesBeyondTheDispatchersBudgetReadTheirEventsFromTheChangeLog() {
    WatchedState node = node();
    var crowd =
        IntStream.range(0, 500)
            .mapToObj(i -> watch(node, "range { start: 'a' end: 'z" + i + "' }"))
            .toList();
    TestWatch unmatched = watch(node, "range { start: 'c' end: 'z' }");
    TestWatch other = watch(node, PREFIX);
    node.apply(IntStream.range(0, 100).mapToObj(i -> WatchedState.putOf("a/" + i, "")).toList());

    List<WatchEvent> expected = other.events(100);
    await().until(() -> node.watches.catchingUp() > 300);
    crowd.forEach(watch -> assertEquals(expected, watch.events(100)));
    node.put("c", "");
    assertEquals(unmatched.events(1), crowd.getLast().events(1));
  }

  @Test
  void aWatchWithLongKeysCountsAsSeveral() {
    var config = TestConfigs.of(Map.of("watch.max_per_client", "4"));
    WatchedState node = resources.add(new WatchedState(directory, config, Tuning.DEFAULT));
    String large = "prefix: '" + "k".repeat(4096) + "'";
    TestWatch watch = watch(node, large);
    node.put("k".repeat(4095), "");
    node.put("k".repeat(4096), "");
    assertEquals(4096, watch.events(1).getFirst().getKv().getKey().size());
    assertEquals(ErrorCode.OVERLOADED, rejection(node, large));
    watch(node, PREFIX);
    assertEquals(ErrorCode.OVERLOADED, rejection(node, PREFIX));
    assertEquals(2, node.watches.openWatches());
  }

  @Test
  void limitsApplyToEachConnectionEachClientAndTheNode() {
    WatchedState node =
        resources.add(
            new WatchedState(
                directory,
                TestConfigs.of(
                    Map.of(
                        "watch.max_per_connection",
                        "1",
                        "watch.max_per_client",
                        "2",
                        "watch.max_per_node",
                        "4")),
                Tuning.DEFAULT));
    WatchRequest request = request(PREFIX);
    WatchStream first = node.watch(request, from("10.0.0.1:1")).join();
    assertEquals(ErrorCode.OVERLOADED, rejection(node.watch(request, from("10.0.0.1:1"))));
    resources.add(node.watch(request, from("10.0.0.1:2")).join());
    assertEquals(ErrorCode.OVERLOADED, rejection(node.watch(request, from("10.0.0.1:3"))));
    var user = new Principal("alice", "", "", true);
    resources.add(node.watch(request, from("10.0.0.1:3").authorizedAs(user)).join());
    resources.add(node.watch(request, from("10.0.0.2:1")).join());
    assertEquals(ErrorCode.OVERLOADED, rejection(node.watch(request, from("10.0.0.3:1"))));

    first.close();
    first.close();
    assertEquals(3, node.watches.openWatches());
    resources.add(node.watch(request, from("10.0.0.1:1")).join());
  }

  private static Caller from(String address) {
    return new Caller(Caller.Origin.CLIENT, address);
  }
}
