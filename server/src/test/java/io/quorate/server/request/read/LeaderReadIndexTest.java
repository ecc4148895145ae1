package io.quorate.server.request.read;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.toSet;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class LeaderReadIndexTest {
  private static final long LEASE_NANOS = FakeGroup.ELECTION_TIMEOUT.toNanos() / 10 * 9;

  private static final ReadIndexRequest OFFER =
      request(Consistency.LINEARIZABLE).toBuilder().setCanConfirm(true).build();

  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeLeader(5);
  private final FakePeerTransport transport = new FakePeerTransport();
  private final AtomicLong nanos = new AtomicLong(1_000_000_000);
  private final LeaderReadIndex readIndex = new LeaderReadIndex(group, transport, nanos::get);

  @AfterEach
  void close() {
    readIndex.close();
  }

  @Test
  void oneOtherVoterOfThreeConfirmsLeadership() {
    var point = readIndex.confirm();
    assertFalse(point.isDone());
    transport.await(0).respondWithTerm(5);
    assertEquals(new ConfirmedReadIndex(5, 10, nanos.get(), true), point.join());
  }

  @Test
  void recordsTheIndexBeforeQueryingVoters() {
    transport.onRequest = _ -> group.commitIndex = 99;
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    assertEquals(10, point.join().index());
  }

  @Test
  void aReadNeverJoinsARoundThatBeganBeforeItArrived() {
    var early = readIndex.confirm();
    group.commitIndex = 11;
    var late = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    assertEquals(10, early.join().index());
    assertFalse(late.isDone(), "the responses to the first round must not confirm the second");
    transport.await(2).respondWithTerm(5);
    assertEquals(11, late.join().index());
  }

  @Test
  void failsImmediatelyOnAHigherTerm() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(6);
    assertEquals(ErrorCode.NOT_LEADER, Failures.of(point).getCode());
  }

  @Test
  void doesNotCountAResponseWithALowerTerm() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(4);
    assertFalse(point.isDone());
    transport.await(1).respondWithTerm(4);
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(point).getCode());
  }

  @Test
  void failsImmediatelyWithoutAReachableMajority() {
    var point = readIndex.confirm();
    transport.await(0).failConnection(false);
    assertFalse(point.isDone());
    transport.await(1).failConnection(true);
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(point).getCode());
  }

  @Test
  void failsIfTheTermChangesDuringTheRound() {
    var point = readIndex.confirm();
    group.becomeLeader(6);
    transport.await(0).respondWithTerm(5);
    assertEquals(ErrorCode.NOT_LEADER, Failures.of(point).getCode());
  }

  @Test
  void failsIfLeadershipIsLostDuringTheRound() {
    var point = readIndex.confirm();
    group.becomeFollower("b", 5);
    transport.await(0).respondWithTerm(5);
    assertEquals(ErrorCode.NOT_LEADER, Failures.of(point).getCode());
    assertEquals("localhost:1", Failures.of(point).getLeader());
  }

  @Test
  void failsWithoutSendingRequestsIfTheLeaderIsNotReady() {
    group.become(new Leadership(Role.LEADER, 5, "a", false));
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(readIndex.confirm()).getCode());
    assertTrue(transport.requests.isEmpty());
  }

  @Test
  void aSingleVoterNeedsNoConfirmationButMustBeReady() {
    group.membership = FakeGroup.voters(Set.of("a"), Set.of());
    assertEquals(10, readIndex.confirm().join().index());
    assertTrue(transport.requests.isEmpty());
    group.become(new Leadership(Role.LEADER, 5, "a", false));
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(readIndex.confirm()).getCode());
  }

  @Test
  void aJointConfigurationNeedsBothMajorities() {
    group.membership = FakeGroup.voters(Set.of("a", "d", "e"), Set.of("a", "b", "c"));
    var point = readIndex.confirm();
    respond("b", 5);
    respond("c", 5);
    assertFalse(point.isDone(), "a majority of the old configuration is not sufficient");
    respond("e", 5);
    assertEquals(10, point.join().index());
  }

  @Test
  void aJointConfigurationFailsIfEitherMajorityIsUnreachable() {
    group.membership = FakeGroup.voters(Set.of("a", "d", "e"), Set.of("a", "b", "c"));
    var point = readIndex.confirm();
    respond("b", 5);
    respond("d", 4);
    respond("e", 4);
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(point).getCode());
  }

  @Test
  void usesTheMembershipFromTheStartOfTheRound() {
    var point = readIndex.confirm();
    group.membership = FakeGroup.voters(Set.of("a"), Set.of());
    transport.await(0).respondWithTerm(4);
    assertFalse(point.isDone());
    transport.await(1).respondWithTerm(5);
    assertEquals(10, point.join().index());
  }

  private void respond(String voter, long term) {
    transport.requests.stream()
        .filter(sentRequest -> sentRequest.peer().equals(voter))
        .forEach(sentRequest -> sentRequest.respondWithTerm(term));
  }

  @Test
  void theLeaseStartsWhenTheRoundIsSent() {
    var point = readIndex.confirm();
    nanos.addAndGet(LEASE_NANOS - 1);
    transport.await(0).respondWithTerm(5);
    point.join();
    assertTrue(readIndex.lease().held(5).isPresent());
    nanos.addAndGet(1);
    assertTrue(
        readIndex.lease().held(5).isEmpty(),
        "the lease expires 0.9 election timeouts after the round was sent");
  }

  @Test
  void theLeaseIsValidForOneTermOnly() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    point.join();
    assertTrue(readIndex.lease().held(6).isEmpty());
  }

  @Test
  void aLeadershipTransferInvalidatesTheLeaseUntilTheNextRound() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    point.join();
    readIndex.lease().suspend();
    assertTrue(readIndex.lease().held(5).isEmpty());
    nanos.addAndGet(1000);
    readIndex.lease().resume();
    assertTrue(readIndex.lease().held(5).isEmpty());
    var next = readIndex.confirm();
    transport.await(2).respondWithTerm(5);
    next.join();
    assertTrue(readIndex.lease().held(5).isPresent());
  }

  @Test
  void aLeaseReadUsesTheCurrentIndexWithoutARound() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    long sent = point.join().asOfNanos();
    group.commitIndex = 12;
    nanos.addAndGet(LEASE_NANOS - 1);
    assertEquals(new ConfirmedReadIndex(5, 12, sent, true), readIndex.leased().join());
    nanos.addAndGet(1);
    assertFalse(readIndex.leased().isDone());
  }

  @Test
  void reportsTheAgeOfTheRoundToFollowers() {
    var point = readIndex.confirm();
    transport.await(0).respondWithTerm(5);
    point.join();
    nanos.addAndGet(Duration.ofMillis(30).toNanos() + 1);
    ReadIndexReply reply = readIndex.handle("b", request(Consistency.BOUNDED)).join();
    assertEquals(31, reply.getConfirmedAgeMs(), "rounded up");
    assertEquals(10, reply.getIndex());
    assertEquals(5, reply.getTerm());
    nanos.addAndGet(FakeGroup.ELECTION_TIMEOUT.toNanos());
    assertFalse(
        readIndex.handle("b", request(Consistency.BOUNDED)).isDone(),
        "an old round must trigger a new one");
  }

  @Test
  void aFollowerRejectsReadIndexRequests() {
    group.becomeFollower("b", 6);
    for (Consistency level :
        Set.of(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.BOUNDED)) {
      assertEquals(
          ErrorCode.NOT_LEADER, Failures.of(readIndex.handle("b", request(level))).getCode());
    }
  }

  @Test
  void letsAnotherOfThreeVotersConfirmTheTermWithoutRenewingTheLease() {
    assertEquals(
        ReadIndexReply.newBuilder().setTerm(5).setIndex(10).setMustConfirm(true).build(),
        readIndex.handle("b", OFFER).getNow(null));
    assertEquals(List.of(), transport.requests);
    assertTrue(readIndex.lease().lastConfirmed(5).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "four voters, a b c d, ''",
    "five voters, a b c d e, ''",
    "two voters, a b, ''",
    "a learner asks, a c d, ''",
    "the leader is leaving, b c d, ''",
    "joint consensus, a b c, a d e"
  })
  void asksTheVotersItselfInOtherConfigurations(String name, String voters, String previous) {
    group.membership = FakeGroup.voters(ids(voters), ids(previous));
    assertRunsARound(OFFER);
  }

  @Test
  void asksTheVotersItselfUntilTheConfigurationIsCommitted() {
    group.configurationIndex = group.commitIndex + 1;
    assertRunsARound(OFFER);
  }

  @Test
  void asksTheVotersItselfUnlessTheFollowerOffersToConfirm() {
    assertRunsARound(request(Consistency.LINEARIZABLE));
  }

  @Test
  void onlyAReadyLeaderLetsAFollowerConfirm() {
    group.become(new Leadership(Role.LEADER, 5, "a", false));
    assertEquals(ErrorCode.UNAVAILABLE, Failures.of(readIndex.handle("b", OFFER)).getCode());
    group.becomeFollower("c", 6);
    assertEquals(ErrorCode.NOT_LEADER, Failures.of(readIndex.handle("b", OFFER)).getCode());
  }

  private void assertRunsARound(ReadIndexRequest request) {
    var reply = readIndex.handle("b", request);
    assertFalse(reply.isDone());
    transport.requests.forEach(sent -> sent.respondWithTerm(5));
    assertFalse(reply.join().getMustConfirm());
  }

  private static Set<String> ids(String list) {
    return list.isEmpty() ? Set.of() : Set.of(list.split(" "));
  }

  @Test
  void asksOnlyTheFastestVotersUntilTheyAreRankedAgain() {
    group.membership = FakeGroup.voters(Set.of("a", "b", "c", "d", "e"), Set.of());
    confirmWith("c", "e");
    transport.onRequest = sent -> sent.respondWithTerm(5);
    assertTrue(readIndex.confirm().isDone());
    assertEquals(Set.of("c", "e"), askedVoters());
    transport.onRequest = _ -> {};
    nanos.addAndGet(LeaderReadIndex.RANKING_INTERVAL.toNanos());
    var _ = readIndex.confirm();
    assertEquals(Set.of("b", "c", "d", "e"), askedVoters());
  }

  @Test
  void asksTheOtherVotersIfTheFastestIsSilent() {
    confirmWith("c");
    var point = readIndex.confirm();
    assertEquals("c", transport.await(0).peer());
    transport.await(1).respondWithTerm(5);
    assertEquals(10, point.join().index());
    transport.requests.clear();
    var _ = readIndex.confirm();
    assertEquals("b", transport.await(0).peer());
  }

  @Test
  void asksTheOtherVotersAtOnceIfTheFastestIsUnreachable() {
    confirmWith("c");
    transport.onRequest = sent -> sent.respondWithTerm(sent.peer().equals("c") ? 4 : 5);
    assertEquals(10, readIndex.confirm().getNow(null).index());
  }

  private void confirmWith(String... voters) {
    var point = readIndex.confirm();
    Stream.of(voters).forEach(voter -> respond(voter, 5));
    point.join();
    transport.requests.clear();
  }

  private Set<String> askedVoters() {
    return transport.requests.stream().map(FakePeerTransport.SentRequest::peer).collect(toSet());
  }

  private static ReadIndexRequest request(Consistency level) {
    return ReadIndexRequest.newBuilder().setConsistency(level).build();
  }

  @Test
  void renewsTheLeaseOnlyWhileItIsUsed() {
    transport.onRequest = sentRequest -> sentRequest.respondWithTerm(5);
    try (LeaderReadIndex renewing = new LeaderReadIndex(group, transport)) {
      renewing.leased().join();
      await().atMost(3, SECONDS).until(() -> transport.requests.size() >= 6);
      // The leader stops renewing its lease one second after the last read that used the lease.
      AtomicInteger before = new AtomicInteger();
      await()
          .during(FakeGroup.ELECTION_TIMEOUT.multipliedBy(2))
          .atMost(8, SECONDS)
          .until(() -> before.getAndSet(transport.requests.size()) == transport.requests.size());
    }
  }
}
