package io.quorate.server.request.read;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.cluster.TermHistory;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseList;
import io.quorate.proto.v1.MultiGet;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.TestOperations;
import io.quorate.server.api.Caller;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.store.CorruptStateException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ReadServiceTest {
  private static final long MS = 1_000_000;
  private final RequestContext context = RequestContext.internal(Duration.ofMinutes(1));

  @TempDir Path directory;
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c");
  private final FakePeerTransport transport = new FakePeerTransport();
  private final AtomicLong nanos = new AtomicLong(1_000_000_000);
  private final List<CorruptStateException> corruptions =
      Collections.synchronizedList(new ArrayList<>());
  private final AtomicInteger handOffs = new AtomicInteger();
  private EngineReplica replica;
  private LeaderReadIndex readIndex;
  private ReadService service;

  @BeforeEach
  void open() {
    replica = new EngineReplica(directory);
    readIndex = new LeaderReadIndex(group, transport, nanos::get);
    service =
        new ReadService(
            new MemberReadSource(
                group,
                transport,
                readIndex,
                new LeaderChangeNotifier(group),
                Optional::empty,
                nanos::get),
            replica,
            "n1",
            new CursorLimits(64, Duration.ofMinutes(1)),
            corruptions::add,
            task -> {
              handOffs.incrementAndGet();
              task.run();
            },
            nanos::get);
    replica.put(3, 9, "k", "old");
    replica.put(5, 10, "k", "v");
  }

  @AfterEach
  void close() {
    service.close();
    readIndex.close();
    replica.close();
  }

  private CompletableFuture<ReadReply> get(ReadOptions.Builder options) {
    return get(options, context);
  }

  private CompletableFuture<ReadReply> get(ReadOptions.Builder options, RequestContext call) {
    var request =
        ReadRequest.newBuilder().setOptions(options).setGet(Get.newBuilder().setKey(utf8("k")));
    return service.read(request.build(), call);
  }

  private static ReadOptions.Builder at(Consistency level) {
    return ReadOptions.newBuilder().setConsistency(level);
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static String value(CompletableFuture<ReadReply> reply) {
    return reply.join().getGet().getKv().getValue().toStringUtf8();
  }

  // ---- LINEARIZABLE ----

  @Test
  void aLinearizableReadOnTheLeaderWaitsForTheRoundAndForTheIndex() {
    group.becomeLeader(5).commitIndex = 11;
    var reply = get(at(Consistency.LINEARIZABLE));
    transport.await(0).respondWithTerm(5);
    await().until(() -> replica.waiting() == 1);
    assertFalse(reply.isDone());
    replica.put(5, 11, "k", "newer");
    assertEquals("newer", value(reply));
    ResponseHeader header = reply.join().getHeader();
    assertEquals("n1", header.getNode());
    assertEquals("leader", header.getRole());
    assertEquals("read_index", header.getMethod());
    assertEquals(5, header.getTerm());
    assertEquals(11, header.getReadIndex());
    assertEquals(11, header.getAppliedIndex());
    assertEquals(0, header.getStalenessMs());
    assertEquals(11, header.getToken().getIndex());
    assertEquals(5, header.getToken().getTerm());
    assertEquals(GroupIdCodec.bytes(FakeGroup.GROUP), header.getToken().getGroup());
    assertEquals(header.getEpoch(), header.getToken().getEpoch());
  }

  @Test
  void aLinearizableReadOnAFollowerQueriesTheLeader() {
    group.becomeFollower("b", 5);
    var reply = get(at(Consistency.LINEARIZABLE));
    FakePeerTransport.SentRequest asked = transport.await(0);
    assertEquals("b", asked.peer());
    assertEquals(Consistency.LINEARIZABLE, asked.frame().getReadIndexRequest().getConsistency());
    asked.respondWithReadIndex(5, 11, 3);
    await().until(() -> replica.waiting() == 1);
    assertFalse(reply.isDone());
    replica.put(5, 11, "k", "newer");
    assertEquals("newer", value(reply));
    assertEquals("follower", reply.join().getHeader().getRole());
    assertEquals(0, reply.join().getHeader().getStalenessMs());
  }

  @Test
  void oneOfThreeVotersConfirmsTheLeadersTermItself() {
    group.becomeFollower("b", 5);
    var reply = get(at(Consistency.LINEARIZABLE));
    assertTrue(transport.await(0).frame().getReadIndexRequest().getCanConfirm());
    transport.await(0).respondWithUnconfirmedIndex(5, 10);
    assertEquals("v", value(reply));
  }

  @ParameterizedTest
  @CsvSource({"FOLLOWER, 6", "FOLLOWER, 4", "LEARNER, 5", "NONE, 5"})
  void rejectsAnUnconfirmedIndexUnlessItStillFollowsThatTerm(Role role, long term) {
    group.becomeFollower("b", 5);
    var reply = get(at(Consistency.LINEARIZABLE));
    // No listener runs, because a term can change before the listeners are notified.
    group.leadership = new Leadership(role, term, "b", false);
    transport.await(0).respondWithUnconfirmedIndex(5, 10);
    replica.put(6, 11, "k", "newer");
    transport.await(1).respondWithReadIndex(6, 11, 0);
    assertEquals(11, reply.join().getHeader().getReadIndex());
  }

  @ParameterizedTest
  @CsvSource({"FOLLOWER, a b c d", "FOLLOWER, a b c d e", "LEARNER, b c d", "LEARNER, b"})
  void otherMembersDoNotOfferToConfirm(Role role, String voters) {
    group.membership = FakeGroup.voters(Set.of(voters.split(" ")), Set.of());
    group.become(new Leadership(role, 5, "b", false));
    var _ = get(at(Consistency.LINEARIZABLE));
    assertFalse(transport.await(0).frame().getReadIndexRequest().getCanConfirm());
  }

  @Test
  void onlyACachedGetRunsOnTheThreadThatCompletesItsBarrier() {
    group.becomeFollower("b", 5);
    for (boolean cached : List.of(false, true)) {
      var reply = getAll(Consistency.LINEARIZABLE, "k").getFirst();
      transport.requests.getLast().respondWithUnconfirmedIndex(5, 10);
      assertEquals("v", value(reply));
      assertEquals(cached ? 0 : 1, handOffs.getAndSet(0));
    }
  }

  @Test
  void aStaleLeaderGetsTheReadIndexFromTheNewLeader() {
    group.becomeLeader(5);
    var reply = get(at(Consistency.LINEARIZABLE));
    transport.onRequest =
        asked -> {
          if (asked.frame().hasTermRequest()) {
            asked.respondWithTerm(6);
          }
        };
    transport.await(0).respondWithTerm(6);
    group.becomeFollower("b", 6);
    await().until(() -> transport.requests.getLast().frame().hasReadIndexRequest());
    assertFalse(reply.isDone());
    transport.requests.getLast().respondWithReadIndex(6, 10, 0);
    assertEquals("v", value(reply));
  }

  @Test
  void aReadWaitsForALeaderToAppear() {
    var reply = get(at(Consistency.LINEARIZABLE));
    group.becomeFollower("c", 7);
    transport.await(0).respondWithReadIndex(7, 10, 0);
    assertEquals("v", value(reply));
  }

  @Test
  void failsAsUnavailableIfNoLeaderAppearsBeforeTheDeadline() {
    var error =
        Failures.of(
            get(at(Consistency.LINEARIZABLE), RequestContext.internal(Duration.ofMillis(100))));
    assertEquals(ErrorCode.UNAVAILABLE, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
  }

  @Test
  void doesNotWaitForAFormerLeader() {
    group.becomeFollower("b", 5);
    var reply = get(at(Consistency.LINEARIZABLE));
    transport.await(0);
    group.becomeFollower("c", 6);
    assertEquals("c", transport.await(1).peer());
    transport.await(1).respondWithReadIndex(6, 10, 0);
    assertEquals("v", value(reply));
  }

  @Test
  void waitsForAReopenedStateToCatchUp() {
    group.becomeLeader(5).commitIndex = 11;
    transport.onRequest = asked -> asked.respondWithTerm(5);
    replica.reportedIndex = 11;
    var reply = get(at(Consistency.LINEARIZABLE));
    AtomicInteger views = new AtomicInteger();
    replica.onView = views::incrementAndGet;
    await().until(() -> views.get() > 1);
    assertFalse(reply.isDone());
    replica.put(5, 11, "k", "again");
    assertEquals("again", value(reply));
  }

  // ---- LEASE ----

  private void advanceClockDuringFirstRead(long duration) {
    AtomicBoolean passed = new AtomicBoolean();
    replica.onView =
        () -> {
          if (passed.compareAndSet(false, true)) {
            nanos.addAndGet(duration);
          }
        };
  }

  private void confirmOnce() {
    group.becomeLeader(5);
    transport.onRequest =
        asked -> {
          if (asked.frame().hasTermRequest()) {
            asked.respondWithTerm(5);
          }
        };
    readIndex.confirm().join();
  }

  @Test
  void aLeaseReadSendsNoRequestsAndReportsTheLeaseAge() {
    confirmOnce();
    int asked = transport.requests.size();
    nanos.addAndGet(50 * MS);
    ResponseHeader header = get(at(Consistency.LEASE)).join().getHeader();
    assertEquals("lease", header.getMethod());
    assertEquals(50, header.getStalenessMs());
    assertEquals(asked, transport.requests.size());
  }

  @Test
  void fallsBackToReadIndexIfTheLeaseExpiresDuringTheRead() {
    confirmOnce();
    nanos.addAndGet(100 * MS);
    // Advance the clock to the moment the leader lease expires: 180 ms (0.9 times the election
    // timeout) after the leadership confirmation was sent.
    advanceClockDuringFirstRead(80 * MS);
    ResponseHeader header = get(at(Consistency.LEASE)).join().getHeader();
    assertEquals("read_index", header.getMethod());
    assertEquals(0, header.getStalenessMs());
  }

  @Test
  void usesALeaseWithOneNanosecondLeft() {
    confirmOnce();
    nanos.addAndGet(100 * MS);
    advanceClockDuringFirstRead(80 * MS - 1);
    assertEquals("lease", get(at(Consistency.LEASE)).join().getHeader().getMethod());
  }

  @Test
  void losingLeadershipDuringTheReadInvalidatesTheLease() {
    confirmOnce();
    replica.onView = () -> group.becomeFollower("b", 6);
    var reply = get(at(Consistency.LEASE));
    await().until(() -> transport.requests.getLast().frame().hasReadIndexRequest());
    assertFalse(reply.isDone());
    transport.requests.getLast().respondWithReadIndex(6, 10, 0);
    assertEquals("read_index", reply.join().getHeader().getMethod());
  }

  @Test
  void aLeadershipTransferSuspendsTheLease() {
    confirmOnce();
    readIndex.lease().suspend();
    int asked = transport.requests.size();
    get(at(Consistency.LEASE)).join();
    assertTrue(transport.requests.size() > asked);
  }

  @Test
  void aLeaseReadOnAFollowerUsesTheLeadersLease() {
    group.becomeFollower("b", 5);
    var reply = get(at(Consistency.LEASE));
    FakePeerTransport.SentRequest asked = transport.await(0);
    assertEquals(Consistency.LEASE, asked.frame().getReadIndexRequest().getConsistency());
    nanos.addAndGet(4 * MS);
    asked.respondWithReadIndex(5, 10, 60);
    assertEquals(64, reply.join().getHeader().getStalenessMs());
    assertEquals("lease", reply.join().getHeader().getMethod());
  }

  // ---- BOUNDED ----

  private static ReadOptions.Builder bounded(int ms) {
    return at(Consistency.BOUNDED).setMaxStalenessMs(ms);
  }

  @Test
  void stalenessIsTheTimeSinceTheRequestPlusTheAgeOfTheLeadersRound() {
    group.becomeFollower("b", 5);
    var reply = get(bounded(100));
    FakePeerTransport.SentRequest asked = transport.await(0);
    nanos.addAndGet(20 * MS);
    asked.respondWithReadIndex(5, 10, 30);
    ResponseHeader header = reply.join().getHeader();
    assertEquals(50, header.getStalenessMs());
    assertEquals("bounded", header.getMethod());
    assertEquals(10, header.getReadIndex());
  }

  @Test
  void retriesWithANewRoundIfTheBoundIsExceeded() {
    group.becomeFollower("b", 5);
    var reply = get(bounded(100));
    transport.await(0).respondWithReadIndex(5, 10, 101);
    FakePeerTransport.SentRequest fresh = transport.await(1);
    assertEquals(Consistency.LINEARIZABLE, fresh.frame().getReadIndexRequest().getConsistency());
    nanos.addAndGet(7 * MS);
    fresh.respondWithReadIndex(5, 10, 0);
    assertEquals(0, reply.join().getHeader().getStalenessMs(), "the retry is linearizable");
  }

  @Test
  void meetsTheSmallestBoundIfALinearizableReadSucceeds() {
    group.becomeFollower("b", 5);
    var reply = get(bounded(1));
    transport.await(0).respondWithReadIndex(5, 10, 4);
    FakePeerTransport.SentRequest fresh = transport.await(1);
    nanos.addAndGet(11 * MS);
    fresh.respondWithReadIndex(5, 10, 4);
    assertEquals("v", value(reply));
    assertEquals(0, reply.join().getHeader().getStalenessMs());
  }

  @Test
  void aBoundIsMeasuredAfterTheStateHasReachedTheIndex() {
    group.becomeFollower("b", 5);
    var reply = get(bounded(100));
    transport.await(0).respondWithReadIndex(5, 11, 0);
    await().until(() -> replica.waiting() == 1);
    nanos.addAndGet(101 * MS);
    replica.put(5, 11, "k", "late");
    transport.await(1).respondWithReadIndex(5, 11, 0);
    assertEquals("late", value(reply));
    assertEquals(0, reply.join().getHeader().getStalenessMs());
  }

  @Test
  void usesTheCachedReadPointUntilItIsTooOld() {
    group.becomeFollower("b", 5);
    var first = get(bounded(100));
    transport.await(0).respondWithReadIndex(5, 10, 10);
    first.join();
    nanos.addAndGet(90 * MS);
    assertEquals(100, get(bounded(100)).join().getHeader().getStalenessMs());
    assertEquals(1, transport.requests.size());
    nanos.addAndGet(1);
    assertFalse(get(bounded(100)).isDone());
    transport.await(1);
  }

  @Test
  void aBoundedReadFailsWithoutALeader() {
    var error = Failures.of(get(bounded(100), RequestContext.internal(Duration.ofMillis(60))));
    assertEquals(ErrorCode.STALENESS_NOT_MET, error.getCode());
  }

  @Test
  void aBoundedReadFailsIfTheLeaderIsUnresponsive() {
    group.becomeFollower("b", 5);
    var error = Failures.of(get(bounded(100), RequestContext.internal(Duration.ofMillis(60))));
    assertEquals(ErrorCode.STALENESS_NOT_MET, error.getCode());
    assertFalse(error.getMessage().contains("null"), error::getMessage);
  }

  @Test
  void aBoundedReadOnTheLeaderUsesItsLastRound() {
    confirmOnce();
    nanos.addAndGet(30 * MS);
    assertEquals(30, get(bounded(100)).join().getHeader().getStalenessMs());
    assertEquals(
        0,
        get(bounded(29)).join().getHeader().getStalenessMs(),
        "a tighter bound triggers a new round");
  }

  // ---- AT_LEAST and SESSION ----

  private static ConsistencyToken token(long epoch, long term, long index) {
    return ConsistencyToken.newBuilder()
        .setGroup(GroupIdCodec.bytes(FakeGroup.GROUP))
        .setEpoch(epoch)
        .setTerm(term)
        .setIndex(index)
        .build();
  }

  private CompletableFuture<ReadReply> atLeast(ConsistencyToken token) {
    return get(at(Consistency.AT_LEAST).setToken(token));
  }

  @Test
  void aTokenReadWaitsForTheIndexWithoutALeader() {
    var reply = atLeast(token(1, 5, 11));
    assertEquals(1, replica.waiting());
    replica.put(5, 11, "k", "mine");
    assertEquals("mine", value(reply));
    assertEquals("token", reply.join().getHeader().getMethod());
    assertEquals(11, reply.join().getHeader().getReadIndex());
    assertEquals(-1, reply.join().getHeader().getStalenessMs());
  }

  @Test
  void timesOutIfTheTokenIsNotReached() {
    var error =
        Failures.of(
            get(
                at(Consistency.AT_LEAST).setToken(token(1, 5, 11)),
                RequestContext.internal(Duration.ofMillis(50))));
    assertEquals(ErrorCode.TIMEOUT, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
  }

  @Test
  void acceptsATokenInTheLocalHistory() {
    assertEquals("v", value(atLeast(token(1, 3, 9))));
    assertEquals("v", value(atLeast(token(1, 5, 10))));
  }

  @Test
  void reportsALostWriteForATokenOutsideTheHistory() {
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(atLeast(token(1, 3, 10))).getCode());
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(atLeast(token(1, 4, 9))).getCode());
  }

  @Test
  void aNodeInAnEarlierEpochDoesNotReportALostWrite() {
    var token = token(2, TermHistory.TERMS_PER_EPOCH, 9);
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(atLeast(token)).getCode());
  }

  @Test
  void doesNotWaitForAnUnreachableTokenFromAnOldTerm() {
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(atLeast(token(1, 4, 11))).getCode());
    assertEquals(0, replica.waiting());
  }

  @Test
  void detectsALostWriteWhileWaitingForItsToken() {
    var reply = atLeast(token(1, 5, 11));
    replica.put(6, 11, "k", "another leader's");
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(reply).getCode());
  }

  @Test
  void reportsALostWriteForADivergedTokenFromAnEarlierEpoch() {
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(atLeast(token(0, 5, 10))).getCode());
    assertEquals(ErrorCode.WRITE_LOST, Failures.of(atLeast(token(0, 5, 11))).getCode());
  }

  @Test
  void rejectsATokenFromAnotherCluster() {
    ConsistencyToken foreign =
        token(1, 5, 10).toBuilder()
            .setGroup(GroupIdCodec.bytes("00000000-0000-0000-0000-000000000001"))
            .build();
    assertEquals(ErrorCode.WRONG_CLUSTER, Failures.of(atLeast(foreign)).getCode());
  }

  @Test
  void atLeastNeedsAToken() {
    assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(get(at(Consistency.AT_LEAST))).getCode());
  }

  @Test
  void aSessionReadsLocallyAtFirstAndThenAtItsToken() {
    assertEquals("local", get(at(Consistency.SESSION)).join().getHeader().getMethod());
    var reply = get(at(Consistency.SESSION).setToken(token(1, 5, 11)));
    assertFalse(reply.isDone());
    replica.put(5, 11, "k", "mine");
    assertEquals("mine", value(reply));
  }

  // ---- batched reads ----

  private List<CompletableFuture<ReadReply>> getAll(Consistency level, String... keys) {
    var requests =
        Stream.of(keys)
            .map(key -> Get.newBuilder().setKey(utf8(key)))
            .map(get -> ReadRequest.newBuilder().setOptions(at(level)).setGet(get).build())
            .toList();
    return service.readAll(requests, context, Runnable::run);
  }

  @Test
  void batchedReadsShareARoundAndAView() {
    group.becomeLeader(5).commitIndex = 10;
    AtomicInteger views = new AtomicInteger();
    replica.onView = views::incrementAndGet;
    var replies = getAll(Consistency.LINEARIZABLE, "k", "", "absent");
    transport.await(0).respondWithTerm(5);
    assertEquals("v", value(replies.getFirst()));
    assertFalse(replies.getLast().join().getGet().getFound());
    assertEquals(replies.getFirst().join().getHeader(), replies.getLast().join().getHeader());
    assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(replies.get(1)).getCode());
    assertEquals(2, views.get(), "one view of the cache, and one snapshot");
    assertEquals(
        1, transport.requests.stream().filter(asked -> asked.peer().equals("b")).count(), "rounds");
  }

  @Test
  void aBatchOfInvalidReadsStartsNoRound() {
    group.becomeLeader(5).commitIndex = 10;
    var replies = getAll(Consistency.LINEARIZABLE, "", "");
    replies.forEach(
        reply -> assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(reply).getCode()));
    assertTrue(transport.requests.isEmpty());
  }

  @Test
  void aWholeBatchFallsBackToReadIndexIfTheLeaseExpires() {
    confirmOnce();
    nanos.addAndGet(100 * MS);
    advanceClockDuringFirstRead(80 * MS);
    for (var reply : getAll(Consistency.LEASE, "k", "k")) {
      assertEquals("read_index", reply.join().getHeader().getMethod());
    }
  }

  @Test
  void aWholeBatchFailsIfItsReadConditionFails() {
    for (var reply : getAll(Consistency.AT_LEAST, "k", "k")) {
      assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(reply).getCode());
    }
  }

  // ---- EVENTUAL ----

  @Test
  void aNodeThatHasAppliedNothingServesLocalReads() throws Exception {
    try (EngineReplica fresh = new EngineReplica(directory.resolve("fresh"));
        ReadService freshService =
            new ReadService(
                new MemberReadSource(
                    group,
                    transport,
                    readIndex,
                    new LeaderChangeNotifier(group),
                    Optional::empty,
                    nanos::get),
                fresh,
                "n1",
                new CursorLimits(64, Duration.ofMinutes(1)),
                corruptions::add,
                Runnable::run,
                nanos::get)) {
      fresh.reportedIndex = -1;
      assertEquals(-1, fresh.applied().index());
      for (Consistency level : List.of(Consistency.EVENTUAL, Consistency.SESSION)) {
        ReadRequest request =
            ReadRequest.newBuilder()
                .setOptions(at(level))
                .setGet(Get.newBuilder().setKey(utf8("k")))
                .build();
        var reply =
            freshService
                .read(request, RequestContext.internal(Duration.ofSeconds(5)))
                .get(20, SECONDS);
        assertFalse(reply.getGet().hasKv());
      }
    }
  }

  @Test
  void aNodeThatStartedEmptyServesReadsAfterCatchingUp() {
    service.blockReads();
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(get(at(Consistency.EVENTUAL))).getCode());
    group.becomeLeader(5).commitIndex = 11;
    service.catchUp(() -> {});
    transport.await(0).respondWithTerm(5);
    await().until(() -> replica.waiting() == 1);
    assertTrue(service.areReadsBlocked());
    replica.put(5, 11, "k", "all");
    await().until(() -> !service.areReadsBlocked());
    assertEquals("all", value(get(at(Consistency.EVENTUAL))));
  }

  @Test
  void anyNodeServesAnEventualReadImmediately() {
    group.become(new Leadership(Role.CANDIDATE, 6, "", false));
    var reply = get(at(Consistency.EVENTUAL));
    assertTrue(reply.isDone());
    ResponseHeader header = reply.join().getHeader();
    assertEquals("local", header.getMethod());
    assertEquals("candidate", header.getRole());
    assertEquals(-1, header.getStalenessMs());
    assertEquals(10, header.getAppliedIndex());
    assertEquals(0, header.getReadIndex());
  }

  @Test
  void anEventualReadReportsItsStalenessIfKnown() {
    confirmOnce();
    get(at(Consistency.LINEARIZABLE)).join();
    nanos.addAndGet(12 * MS);
    assertEquals(12, get(at(Consistency.EVENTUAL)).join().getHeader().getStalenessMs());
    replica.generation = 2;
    assertEquals(-1, get(at(Consistency.EVENTUAL)).join().getHeader().getStalenessMs());
  }

  // ---- query types ----

  private CompletableFuture<ReadReply> eventual(ReadRequest.Builder request) {
    return service.read(request.setOptions(at(Consistency.EVENTUAL)).build(), context);
  }

  @Test
  void multiGetReturnsResultsInRequestOrder() {
    var keys = MultiGet.newBuilder().addKeys(utf8("absent")).addKeys(utf8("k"));
    var results =
        eventual(ReadRequest.newBuilder().setMultiGet(keys)).join().getMultiGet().getResultsList();
    assertFalse(results.get(0).getFound());
    assertEquals("v", results.get(1).getKv().getValue().toStringUtf8());
  }

  @Test
  void multiGetKeepsTheOrderAcrossLookupBatches() {
    var keys = MultiGet.newBuilder();
    for (int i = 0; i < 100; i++) {
      replica.put(5, 11 + i, "k" + i, "v" + i);
      keys.addKeys(utf8("k" + i)).addKeys(utf8("absent" + i));
    }
    var results =
        eventual(ReadRequest.newBuilder().setMultiGet(keys)).join().getMultiGet().getResultsList();
    assertEquals(200, results.size());
    for (int i = 0; i < 100; i++) {
      assertEquals("v" + i, results.get(2 * i).getKv().getValue().toStringUtf8());
      assertFalse(results.get(2 * i + 1).getFound());
    }
  }

  @Test
  void rejectsTooManyKeysOrBytes() {
    var keys = MultiGet.newBuilder().addAllKeys(Collections.nCopies(1001, utf8("k")));
    assertEquals(
        ErrorCode.TOO_LARGE,
        Failures.of(eventual(ReadRequest.newBuilder().setMultiGet(keys))).getCode());
    replica.put(5, 11, "big", "x".repeat(1 << 20));
    var big = MultiGet.newBuilder().addAllKeys(Collections.nCopies(5, utf8("big")));
    assertEquals(
        ErrorCode.RESULT_TOO_LARGE,
        Failures.of(eventual(ReadRequest.newBuilder().setMultiGet(big))).getCode());
  }

  @Test
  void servesRangesAndTransactionsThatCannotWrite() {
    replica.put(5, 11, "x1", "v".repeat(1 << 20));
    replica.put(5, 12, "x2", "v");
    var request = ReadRequest.newBuilder();
    var range = request.getGetRangeBuilder().setStart(utf8("x")).setEnd(utf8("y")).build();
    var expected = eventual(request).join().getGetRange();
    assertEquals(2, expected.getKvsCount());

    for (int i = 0; i < 3; i++) {
      request.getTransactionBuilder().addThenBuilder().setGetRange(range);
    }
    assertEquals(expected, eventual(request).join().getTransaction().getResults(2).getGetRange());

    var nested = request.getTransactionBuilder().addOtherwiseBuilder().getTransactionBuilder();
    nested.addThenBuilder().getPutBuilder().setKey(utf8("k"));
    assertEquals(ErrorCode.INVALID_ARGUMENT, Failures.of(eventual(request)).getCode());
  }

  @Test
  void rejectsAnEmptyKeyOrRequest() {
    assertEquals(
        ErrorCode.INVALID_ARGUMENT,
        Failures.of(eventual(ReadRequest.newBuilder().setGet(Get.getDefaultInstance()))).getCode());
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, Failures.of(eventual(ReadRequest.newBuilder())).getCode());
  }

  @Test
  void aRestrictedCallerDoesNotSeeOtherLeases() {
    replica.apply(5, 11, TestOperations.grantLease(7, 60_000));
    var alice = Caller.SELF.authorizedAs(new Principal("alice", "", "", true));
    var call = new RequestContext(context.deadline(), alice);
    var read = ReadRequest.newBuilder().setOptions(at(Consistency.EVENTUAL));
    read.getLeaseGetBuilder().setLeaseId(7);
    assertFalse(service.read(read.build(), call).join().getLease().getFound());
    read.getLeaseListBuilder().setLimit(1);
    assertEquals(0, service.read(read.build(), call).join().getLeases().getLeasesCount());
  }

  @Test
  void getsAndListsLeases() {
    replica.apply(5, 11, TestOperations.grantLease(7, 60_000));
    replica.apply(5, 12, TestOperations.grantLease(8, 60_000));
    var one =
        eventual(ReadRequest.newBuilder().setLeaseGet(LeaseGet.newBuilder().setLeaseId(7)))
            .join()
            .getLease();
    assertTrue(one.getFound());
    assertEquals(60_000, one.getTtlMs());
    var none =
        eventual(ReadRequest.newBuilder().setLeaseGet(LeaseGet.newBuilder().setLeaseId(9))).join();
    assertFalse(none.getLease().getFound());
    var list =
        eventual(ReadRequest.newBuilder().setLeaseList(LeaseList.newBuilder().setLimit(1)))
            .join()
            .getLeases();
    assertEquals(
        List.of(7L), list.getLeasesList().stream().map(lease -> lease.getLeaseId()).toList());
    assertEquals(8, list.getNextPage());
    var rest =
        eventual(
                ReadRequest.newBuilder()
                    .setLeaseList(LeaseList.newBuilder().setLimit(1).setPage(list.getNextPage())))
            .join()
            .getLeases();
    assertEquals(8, rest.getLeases(0).getLeaseId());
    assertEquals(0, rest.getNextPage());
  }

  @Test
  void reportsCorruptionAndFailsTheRead() {
    replica.onView =
        () -> {
          throw new CorruptStateException("block checksum mismatch");
        };
    assertEquals(ErrorCode.DATA_CORRUPT, Failures.of(get(at(Consistency.EVENTUAL))).getCode());
    assertEquals(1, corruptions.size());
  }
}
