package io.quorate.server.cluster.membership;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command.ForgetNode;
import io.quorate.command.Command.RegisterNode;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.EntryVersions;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Joining, promotion, replacement and removal, as the leader a of {a, b, c} does them. */
class MembershipTest {
  private static final PeerAddress A = peer("a");
  private static final PeerAddress B = peer("b");
  private static final PeerAddress C = peer("c");

  /** The node b after its directory was wiped: same name, same addresses, another identity. */
  private static final PeerAddress B2 = peer("b2", "b");

  private static final PeerAddress B_ELSEWHERE =
      new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");

  private static final PeerAddress D = peer("d");

  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").lead(5).current("b", "c");
  private final FakeNetwork network =
      new FakeNetwork().runs(A, "group").runs(B, "group").runs(C, "group");
  private final FakeRegistry registry =
      new FakeRegistry(raft).with(A, "voter").with(B, "voter").with(C, "voter");
  private final Identity self = FakeNetwork.identity(A);
  private final PeerHealth health =
      new PeerHealth(raft, network, network, () -> self, Duration.ofSeconds(30));
  private final Reconfiguration reconfiguration = new Reconfiguration(raft);
  private boolean hasPrimary;
  private final Registration registration =
      new Registration(raft, registry, registry, health, () -> self, () -> hasPrimary);
  private long nanos;
  private int versionInLog = 1;
  private final MembershipReconciler steward =
      new MembershipReconciler(
          raft,
          reconfiguration,
          registration,
          health,
          registry,
          new EntryVersions(() -> versionInLog),
          () -> nanos);
  private final NodeProfile profile =
      new NodeProfile("c", "a", "a:0", "a:1", "a:2", new TreeMap<>(), "voter", "0.1.0");
  private final JoinService joins =
      new JoinService(profile, raft, health, registration, steward, Runnable::run);
  private final MembershipAdmin calls =
      new MembershipAdmin(raft, reconfiguration, registration, steward, health, registry);

  private JoinReply join(PeerAddress peer) {
    return join(peer, UnaryOperator.identity());
  }

  private JoinReply join(PeerAddress peer, UnaryOperator<Identity.Builder> change) {
    return joins
        .join(
            JoinRequest.newBuilder()
                .setFrom(change.apply(FakeNetwork.identity(peer).toBuilder()))
                .build())
        .join();
  }

  private static String refusal(JoinReply reply) {
    assertEquals(ErrorCode.REFUSED, reply.getError().getCode(), reply::toString);
    return reply.getError().getMessage();
  }

  /** b is wiped, comes back as b2 and has been added as a learner that has everything. */
  private void wipedAndRejoined() {
    raft.silent("b");
    network.runs(B2, "");
    assertFalse(join(B2).hasError());
    network.runs(B2, "group");
    raft.current("b2");
  }

  private RegisterNode entry(String id) {
    return Objects.requireNonNull(registry.nodes().get(id));
  }

  private static Deadline soon() {
    return Deadline.after(Duration.ofMillis(300));
  }

  @Test
  void aNewPeerIsToldTheGroupWithItselfAsLearnerAndAddedOnceItHasStarted() {
    network.runs(D, "");
    JoinReply reply = join(D);
    GroupSpec group = GroupSpec.of(reply.getGroup());
    assertFalse(group.peer("d").orElseThrow().voter());
    assertTrue(group.peer("a").orElseThrow().voter());
    assertTrue(steward.tick(), "it waits for the start");
    assertEquals(List.of(), raft.changes, "consensus must not wait for a peer that does not run");
    network.runs(D, "group");
    steward.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void whoMovedTellsEverybodyWhileThereIsNoLeader() {
    Identity moved =
        self.toBuilder()
            .setGrpc("new:0")
            .addAllInitialMembers(List.of("a=new:0", "b=b:0", "c=c-new:0"))
            .build();
    List<String> greeted = new ArrayList<>();
    for (String address : List.of("new:0", "b:0", "c:0", "c-new:0")) {
      network.answers(
          address,
          request -> {
            assertEquals(moved, request.getFrom());
            greeted.add(address);
            return HelloReply.getDefaultInstance();
          });
    }
    var announced =
        new Registration(
            raft,
            registry,
            registry,
            new PeerHealth(raft, network, network, () -> moved, Duration.ofSeconds(30)),
            () -> moved,
            () -> false);
    raft.become(new Leadership(Role.CANDIDATE, 6, "", false));
    assertFalse(announced.settle());
    assertEquals(List.of("b:0", "c-new:0", "c:0"), greeted);
    raft.lead(7);
    announced.settle();
    assertEquals("new:0", entry("a").grpc());
    greeted.clear();
    raft.become(new Leadership(Role.CANDIDATE, 8, "", false));
    assertTrue(announced.settle());
    assertEquals(List.of(), greeted, "everybody can read it");
  }

  @Test
  void whoCannotApplyWhatTheLogHasIsRefused() {
    network.runs(D, "");
    assertFalse(join(D).hasError(), "as long as the log has nothing newer");
    versionInLog = 2;
    assertEquals(
        "the log has entries of version 2, d applies none above version 1; upgrade it",
        refusal(join(D)));
    assertFalse(join(D, identity -> identity.setEntryVersion(2)).hasError());
  }

  @Test
  void anAdditionThatFailsIsTriedLaterAndLaterAndSaysWhy() {
    network.runs(D, "group");
    assertFalse(join(D).hasError());
    raft.changeFailure = RequestException.timeout(Outcome.UNKNOWN, "d did not catch up in time");
    int tries = 0;
    for (int ms = 0; ms < 20_000; ms += 250) {
      assertTrue(steward.tick());
      assertFalse(join(D).hasError(), "it asks again, which is no reason to hurry");
      nanos += Duration.ofMillis(250).toNanos();
      tries = raft.changes.size();
    }
    assertTrue(tries >= 5 && tries <= 9, tries + " tries in 20 s");
    assertEquals(Map.of("d", "d did not catch up in time"), steward.setbacks());
    RequestException late =
        assertThrows(RequestException.class, () -> calls.add("d:0", "voter", soon()));
    assertTrue(
        late.error().getMessage().contains("last: d did not catch up in time"), late::getMessage);
    raft.changeFailure = null;
    nanos += Duration.ofSeconds(8).toNanos();
    steward.tick();
    assertEquals("a b c | d", raft.changes.getLast());
    assertEquals(tries + 1, raft.changes.size());
    assertFalse(steward.setbacks().containsValue("d did not catch up in time"));
  }

  @Test
  void aPeerThatCannotBeAddedKeepsNobodyElseFromVoting() {
    raft.members(List.of(A, B, C), List.of(peer("e"))).current("e");
    registry.with(peer("e"), "voter");
    network.runs(D, "group").runs(peer("e"), "group");
    assertFalse(join(D).hasError());
    raft.changeFailure = RequestException.unavailable("not now");
    steward.tick();
    assertEquals(List.of("a b c | d e", "a b c e | "), raft.changes);
    assertEquals(Map.of("d", "not now", "e", "not now"), steward.setbacks());
  }

  @Test
  void aPromotionThatFailsIsNotTriedAgainAtOnce() {
    raft.members(List.of(A, B, C), List.of(D)).current("d");
    registry.with(D, "voter");
    network.runs(D, "group");
    raft.changeFailure = RequestException.unavailable("not now");
    steward.tick();
    steward.tick();
    assertEquals(1, raft.changes.size());
    nanos += Duration.ofMillis(500).toNanos();
    steward.tick();
    assertEquals(2, raft.changes.size());
  }

  @Test
  void whoLeadsNoMoreKnowsOfNoSetbacks() {
    raft.members(List.of(A, B, C), List.of(D)).silent("d");
    registry.with(D, "voter");
    steward.tick();
    assertEquals(Set.of("d"), steward.setbacks().keySet());
    raft.follow("b", 6);
    steward.tick();
    assertEquals(Map.of(), steward.setbacks());
  }

  @Test
  void aPeerThatNeverCameIsForgottenAndMayAskAgain() {
    network.runs(D, "");
    assertFalse(join(D).hasError());
    assertTrue(entry("d").joining());
    raft.follow("b", 6);
    steward.tick(); // the new leader expects nobody
    raft.lead(7);
    steward.tick();
    assertEquals(new ForgetNode("d", false), registry.log.getLast());
    assertFalse(join(D).hasError());
    network.runs(D, "group");
    steward.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void aPeerThatWasAddedIsRecordedAsAMember() {
    network.runs(D, "group");
    join(D, d -> d.setIntended("learner"));
    steward.tick();
    assertTrue(entry("d").joining(), "when it was logged it was not");
    steward.tick();
    assertFalse(entry("d").joining());
    assertEquals("learner", entry("d").intended());
    int logged = registry.log.size();
    steward.tick();
    assertEquals(logged, registry.log.size());
  }

  @Test
  void aMemberThatLeftUnderAnEarlierLeaderIsRememberedAsRemoved() {
    registry.with(D, "voter"); // registered as a member, and not in the configuration
    steward.tick();
    assertEquals(List.of(new ForgetNode("d", true)), registry.log);
  }

  @Test
  void whoWasRemovedIsNotAdmittedAgain() {
    calls.remove(C, false, soon());
    assertTrue(registry.isRemoved("c"));
    JoinReply reply = join(C);
    assertTrue(reply.getRemoved());
    assertTrue(refusal(reply).contains("move its data directory aside"), reply::toString);
    RequestException failure =
        assertThrows(RequestException.class, () -> calls.add("c:0", "voter", soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertTrue(failure.error().getMessage().contains("move its data directory aside"));
    steward.tick();
    assertEquals(List.of("a b | "), raft.changes);
    network.runs(peer("c2", "c"), "");
    assertFalse(join(peer("c2", "c")).hasError(), "after its directory was emptied");
  }

  @Test
  void aWipedVoterThatWasReplacedIsNotAdmittedAgain() {
    wipedAndRejoined();
    steward.tick();
    steward.tick();
    assertEquals(Set.of("a", "b2", "c"), raft.membership().voters());
    assertTrue(registry.isRemoved("b"));
    network.runs(B, "group");
    assertTrue(join(B).getRemoved());
  }

  @Test
  void whoIsRemovedRightAfterItWasAddedIsRecordedAsAMemberFirst() {
    network.runs(D, "group");
    join(D, d -> d.setIntended("learner"));
    steward.tick();
    assertTrue(entry("d").joining());
    calls.remove(D, false, soon());
    List<Object> last =
        List.copyOf(registry.log.subList(registry.log.size() - 2, registry.log.size()));
    assertEquals(List.of(FakeRegistry.entry(D, "learner"), new ForgetNode("d", true)), last);
  }

  @Test
  void askingAgainAnswersTheSameAndChangesNothing() {
    network.runs(D, "");
    JoinReply first = join(D);
    assertEquals(first, join(D));
    network.runs(D, "group");
    steward.tick();
    assertEquals(GroupSpec.of(first.getGroup()), GroupSpec.of(join(D).getGroup()));
    steward.tick();
    assertEquals(1, raft.changes.size());
  }

  @Test
  void aFollowerNamesTheLeader() {
    raft.follow("b", 6);
    JoinReply reply = join(D);
    assertEquals(ErrorCode.NOT_LEADER, reply.getError().getCode());
    assertEquals("b:0", reply.getError().getLeader());
  }

  @Test
  void aStrangerIsRefused() {
    network.runs(D, "");
    assertTrue(refusal(join(D, d -> d.setCluster("other"))).contains("\"other\""));
    assertTrue(refusal(join(D, d -> d.setProtocol(9))).contains("9"));
    assertTrue(
        refusal(join(D, d -> d.setNodeId("liar")))
            .contains("is answered by d (d), not by d (liar)"));
    network.stops(D);
    assertTrue(refusal(join(D)).contains("nobody answers at d:0"));
    assertEquals(List.of(), registry.log);
  }

  @Test
  void aNameThatLivesElsewhereIsRefused() {
    PeerAddress twin = new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");
    network.runs(twin, "");
    assertTrue(refusal(join(twin)).contains("b is alive elsewhere: at b:0"));
    network.stops(B);
    assertTrue(refusal(join(twin)).contains("may come back"), "it answered appends just now");
    raft.silent("b");
    assertFalse(join(twin).hasError(), "silent for long on both ways");
  }

  @Test
  void aMemberThatRestartsKeepsItsPlaceAgainstANodeOfItsName() {
    PeerAddress twin = new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");
    network.runs(twin, "").stops(B);
    raft.silences.put("b", Duration.ofSeconds(7));
    assertTrue(refusal(join(twin)).contains("quorate node remove "));
    RequestException added =
        assertThrows(RequestException.class, () -> calls.add("elsewhere:0", "voter", soon()));
    assertTrue(added.error().getMessage().contains("may come back"), added::getMessage);
    raft.silences.remove("b");
    assertTrue(refusal(join(twin)).contains("may come back"), "a new leader has not heard it yet");
    calls.remove(B, false, soon());
    assertFalse(join(twin).hasError(), "the operator's word");
  }

  @Test
  void anAddressThatAnswersUnderTheNewIdProvesTheOldOneGone() {
    network.runs(B2, "");
    assertFalse(join(B2).hasError(), "although b answered an append 50 ms ago");
  }

  @Test
  void aWipedVoterIsReplacedInOneChangeOnceItHasCaughtUp() {
    wipedAndRejoined();
    raft.matchIndexes.put("b2", -1L);
    raft.commitIndex = 5000;
    raft.matchIndexes.put("c", 5000L);
    steward.tick();
    assertEquals(
        List.of("a b c | b/b2"),
        raft.changes,
        "behind: it stays a learner, and the old one a voter");
    raft.matchIndexes.put("b2", 4000L);
    steward.tick();
    assertEquals("a b/b2 c | ", raft.changes.getLast());
    assertEquals(2, raft.changes.size());
    assertFalse(registry.nodes().containsKey("b"), "the old identity is forgotten");
    assertTrue(registry.log.contains(new ForgetNode("b", true)));
  }

  @Test
  void wipingOneWhileAnotherIsSilentReplacesNobody() {
    wipedAndRejoined();
    raft.silent("c");
    steward.tick();
    steward.tick();
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
    raft.current("c");
    steward.tick();
    assertEquals(Set.of("a", "b2", "c"), raft.membership().voters());
  }

  @Test
  void whatAnswersAtAWipedVotersAddressDoesNotCountForItsMajority() {
    wipedAndRejoined();
    raft.silent("c");
    raft.current("b"); // Ratis may take b2's append replies for b's: they have one address.
    steward.tick();
    steward.tick();
    assertEquals(List.of("a b c | b/b2"), raft.changes);
  }

  @Test
  void aLivingVoterIsNeverReplaced() {
    wipedAndRejoined();
    network.runs(B, "group"); // the old process is there after all
    steward.tick();
    assertTrue(raft.membership().voters().contains("b"));
    assertFalse(raft.membership().voters().contains("b2"));
  }

  @Test
  void aLearnerStaysOneWhenItIsMeantToBeOne() {
    network.runs(D, "group");
    join(D, d -> d.setIntended("learner"));
    raft.current("d");
    steward.tick();
    steward.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void aWitnessVotesAndBecomesNothingElse() {
    network.runs(D, "group");
    join(D, d -> d.setIntended("witness"));
    raft.current("d");
    steward.tick();
    steward.tick();
    assertEquals(Set.of("a", "b", "c", "d"), raft.membership().voters());
    assertThrows(RequestException.class, () -> calls.demote(D, false, soon()));
    registration.recordVotes(List.of("c", "d"), soon());
    assertEquals("witness", entry("d").intended());
  }

  @Test
  void thereIsOneWitnessAndItTakesNobodysPlace() {
    raft.silent("b");
    network.runs(B2, "").runs(D, "");
    assertTrue(refusal(join(B2, b -> b.setIntended("witness"))).contains("another name"));
    assertFalse(join(D, d -> d.setIntended("witness")).hasError());
    PeerAddress e = peer("e");
    network.runs(e, "");
    assertTrue(refusal(join(e, it -> it.setIntended("witness"))).contains("node remove d"));
    PeerAddress d2 = peer("d2", "d");
    network.runs(d2, "");
    assertFalse(join(d2, d -> d.setIntended("witness")).hasError(), "its disk was lost");
  }

  @Test
  void whoWasConfiguredAnewBeforeItsFirstStartIsRegisteredAnew() {
    network.runs(D, "");
    assertFalse(join(D, d -> d.setIntended("witness")).hasError());
    assertFalse(join(D, d -> d.setIntended("learner")).hasError());
    assertEquals("learner", entry("d").intended());
    raft.members(List.of(A, B, C), List.of(D));
    registration.greeted(FakeNetwork.identity(D).toBuilder().setIntended("witness").build());
    assertEquals("witness", entry("d").intended());
  }

  @Test
  void aWitnessIsNotAdmittedWhereNobodyVotes() {
    hasPrimary = true;
    assertTrue(refusal(join(D, peer -> peer.setIntended("witness"))).contains("auto-failover on"));
  }

  @Test
  void aReplicaOfAPrimaryNeverVotes() {
    hasPrimary = true;
    network.runs(D, "group");
    join(D, d -> d.setIntended("voter"));
    raft.current("d");
    steward.tick();
    steward.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void aDeadLearnerIsReplacedAtOnce() {
    PeerAddress d2 = peer("d2", "d");
    raft.members(List.of(A, B, C), List.of(D)).silent("d");
    registry.with(D, "learner");
    network.runs(d2, "");
    join(d2, d -> d.setIntended("learner"));
    network.runs(d2, "group");
    steward.tick();
    assertEquals(List.of("a b c | d/d2"), raft.changes);
  }

  /** They may be alive, and only the network is cut. */
  @Test
  void noReplicaIsRemovedWhileSilentOnesCouldTakeOver() {
    raft.members(List.of(A), List.of(B, C, D)).lead(2);
    raft.replicas = new ReplicaSet("a", Set.of("a", "b", "c"), 2, "semi-sync", 1, false, 1, false);
    raft.silent("b");
    raft.silent("c");
    RequestException failure =
        assertThrows(RequestException.class, () -> calls.remove(B, false, soon()));
    assertTrue(failure.error().getMessage().contains("could make one of them the primary"));
    assertEquals(List.of(), raft.changes);
    raft.current("c");
    calls.remove(B, false, soon());
    assertEquals(List.of("a | c d"), raft.changes);
  }

  /** a is the primary in mode semi-sync. Its replicas answer. */
  private void primaryOf(PeerAddress... replicas) {
    hasPrimary = true;
    raft.members(List.of(A), List.of(replicas)).lead(2);
    Set<String> members = new HashSet<>(raft.membership().learners());
    members.add("a");
    raft.replicas = new ReplicaSet("a", members, 2, "semi-sync", 1, false);
  }

  private void cutOff(PeerAddress... peers) {
    for (PeerAddress peer : peers) {
      raft.silent(peer.id());
      network.stops(peer);
    }
  }

  private void assertNotAdmitted(PeerAddress peer) {
    String why = refusal(join(peer));
    assertTrue(why.contains("could make one of them the primary"), why);
    assertTrue(why.contains("quorate node remove --force"), why);
    steward.tick();
    assertEquals(List.of(), raft.changes);
  }

  private void assertAdmitted(PeerAddress peer, String change) {
    assertFalse(join(peer).hasError());
    steward.tick();
    assertEquals(change, raft.changes.getLast());
  }

  /** It is told nothing once it is out of the configuration. */
  @Test
  void aReplicaThatAnswersIsNotRemovedWhileItCouldTakeOverWithASilentOne() {
    primaryOf(B, C);
    cutOff(C);
    assertThrows(RequestException.class, () -> calls.remove(B, false, soon()));
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void noReplicaIsReplacedWhileSilentOnesCouldTakeOver() {
    primaryOf(B, C);
    cutOff(B, C);
    network.runs(B_ELSEWHERE, "group");
    assertNotAdmitted(B_ELSEWHERE);
    RequestException added =
        assertThrows(RequestException.class, () -> calls.add("elsewhere:0", "learner", soon()));
    assertEquals(ErrorCode.REFUSED, added.error().getCode());
    raft.current("c");
    assertAdmitted(B_ELSEWHERE, "a | b/twin c");
  }

  @Test
  void aReplacementWaitsWhenAnotherReplicaFallsSilentAfterTheAdmission() {
    primaryOf(B, C);
    cutOff(B);
    network.runs(B_ELSEWHERE, "group");
    assertFalse(join(B_ELSEWHERE).hasError());
    cutOff(C);
    steward.tick();
    assertEquals(List.of(), raft.changes);
    assertTrue(steward.setback("twin").orElseThrow().contains("quorate node remove --force"));
  }

  @Test
  void theOnlyReplicaIsReplacedAtAnotherAddressAfterItWasRemovedByForce() {
    primaryOf(B);
    cutOff(B);
    network.runs(B_ELSEWHERE, "group");
    assertNotAdmitted(B_ELSEWHERE);
    calls.remove(B, true, soon());
    assertAdmitted(B_ELSEWHERE, "a | b/twin");
  }

  @Test
  void theOnlyReplicaIsReplacedAtOnceWhenItWasWiped() {
    primaryOf(B);
    cutOff(B);
    network.runs(B2, "group");
    assertAdmitted(B2, "a | b/b2");
  }

  @Test
  void aWipedReplicaIsReplacedThoughThePrimaryDoesNotKnowItsNameYet() {
    primaryOf(new PeerAddress("old", "old", "b:0", "b:1", ""));
    network.runs(B2, "group");
    assertAdmitted(B2, "a | b/b2");
  }

  /** The replica may have moved, with its data. */
  @Test
  void aNodeOfAnotherNameAtTheAddressOfAReplicaProvesNothing() {
    primaryOf(B2);
    cutOff(B2);
    PeerAddress other = new PeerAddress("e", "e", "b:0", "b:1", "b:2");
    network.runs(other, "group");
    assertNotAdmitted(other);
  }

  /** The two may have taken over before the disk was lost: then c has the newest writes. */
  @Test
  void aWipedReplicaWaitsForASilentOneWithWhichItMayHaveTakenOver() {
    primaryOf(B, C);
    cutOff(B, C);
    network.runs(B2, "group");
    assertNotAdmitted(B2);
    raft.current("c");
    assertAdmitted(B2, "a | b/b2 c");
  }

  @Test
  void aWipedReplicaIsReplacedWhileTooFewAreSilentToTakeOver() {
    primaryOf(B, C, D);
    raft.current("d");
    cutOff(B, C);
    network.runs(B2, "group");
    assertAdmitted(B2, "a | b/b2 c d");
  }

  @Test
  void replicasThatWereAllWipedAreReplaced() {
    primaryOf(B, C);
    cutOff(B, C);
    PeerAddress c2 = peer("c2", "c");
    network.runs(B2, "group").runs(c2, "group");
    assertAdmitted(B2, "a | b/b2");
    assertAdmitted(c2, "a | b/b2 c/c2");
  }

  @Test
  void nothingIsChangedWhileAJointConfigurationIsInForce() {
    raft.joint(Set.of("a", "b", "c"), Set.of("a", "b"));
    RequestException failure =
        assertThrows(RequestException.class, () -> calls.remove(C, true, soon()));
    assertEquals(ErrorCode.UNAVAILABLE, failure.error().getCode());
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void addWaitsUntilTheNodeVotes() {
    network.runs(D, "group");
    raft.current("d");
    Thread ticking = Thread.startVirtualThread(() -> tickUntil("d"));
    MembershipReply reply = calls.add("d:0", "voter", Deadline.after(Duration.ofSeconds(10)));
    assertEquals(List.of("a", "b", "c", "d"), reply.getVotersList());
    ticking.interrupt();
  }

  private void tickUntil(String voter) {
    while (!raft.membership().voters().contains(voter) && !Thread.currentThread().isInterrupted()) {
      steward.tick();
      Thread.onSpinWait();
    }
  }

  @Test
  void addAsLearnerOverridesWhatTheNodeIsConfiguredFor() {
    network.runs(D, "group");
    raft.current("d");
    Thread ticking = Thread.startVirtualThread(() -> tickUntil("d"));
    MembershipReply reply = calls.add("d:0", "learner", Deadline.after(Duration.ofSeconds(10)));
    ticking.interrupt();
    assertEquals(List.of("d"), reply.getLearnersList());
    steward.tick();
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
  }

  @Test
  void addRefusesWhatCannotJoin() {
    RequestException nobody =
        assertThrows(RequestException.class, () -> calls.add("x:0", "voter", soon()));
    assertEquals(ErrorCode.REFUSED, nobody.error().getCode());
    network.runs(D, "another group");
    RequestException member =
        assertThrows(RequestException.class, () -> calls.add("d:0", "voter", soon()));
    assertTrue(member.error().getMessage().contains("another group"));
    network.runs(D, "");
    RequestException idle =
        assertThrows(RequestException.class, () -> calls.add("d:0", "voter", soon()));
    assertEquals(ErrorCode.TIMEOUT, idle.error().getCode());
  }

  @Test
  void removalNeedsALiveMajorityOfTheRestUnlessForced() {
    raft.silent("b");
    RequestException failure =
        assertThrows(RequestException.class, () -> calls.remove(C, false, soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertEquals(
        List.of("a", "c"), calls.remove(B, false, soon()).getVotersList(), "the dead one may go");
    assertEquals(Set.of("a", "c"), raft.membership().voters());
    assertFalse(registry.nodes().containsKey("b"));
    assertEquals(List.of("a"), calls.remove(C, true, soon()).getVotersList());
    RequestException last =
        assertThrows(RequestException.class, () -> calls.remove(A, true, soon()));
    assertTrue(last.error().getMessage().contains("last voter"));
  }

  @Test
  void aDemotedVoterIsNotPromotedAgainByItselfAndCanBeByCommand() {
    assertEquals(List.of("c"), calls.demote(C, false, soon()).getLearnersList());
    steward.tick();
    assertEquals(Set.of("a", "b"), raft.membership().voters());
    assertEquals("learner", entry("c").intended());
    registration.greeted(FakeNetwork.identity(C).toBuilder().setVersion("0.2.0").build());
    assertEquals(
        "learner",
        entry("c").intended(),
        "its configuration says voter; the operator's word counts");
    assertEquals(List.of("a", "b", "c"), calls.promote(C, soon()).getVotersList());
    assertEquals("voter", entry("c").intended());
  }

  /** However little there is to have: entries that are few are still acknowledged ones. */
  @Test
  void aLearnerVotesOnlyOnceItHasTheConfigurationThatNamesIt() {
    raft.members(List.of(A, B, C), List.of(D)).current("d");
    registry.with(D, "voter");
    network.runs(D, "group");
    for (long known : new long[] {-1, 0, raft.configurationIndex - 1}) {
      raft.matchIndexes.put("d", known);
      steward.tick();
      assertEquals(List.of(), raft.changes, () -> "it is known to have " + known);
      assertEquals(
          Map.of("d", "d is " + (raft.commitIndex - known) + " entries behind"),
          steward.setbacks());
    }
    raft.matchIndexes.put("d", raft.configurationIndex);
    steward.tick();
    assertEquals(List.of("a b c d | "), raft.changes);
  }

  /** Wiped after it had acknowledged everything, or about to open a checkpoint. */
  @Test
  void aLearnerThatDoesNotSayThatItHasItsStateDoesNotVote() {
    raft.members(List.of(A, B, C), List.of(D)).current("d");
    registry.with(D, "voter");
    Map<String, String> unconfirmed =
        Map.of("d", "d has not confirmed yet that its state is up to date");
    steward.tick();
    assertEquals(unconfirmed, steward.setbacks());
    network.runs(peer("d2", "d"), "group");
    steward.tick();
    assertEquals(unconfirmed, steward.setbacks());
    network.runs(D, "group").applied.put("d", raft.configurationIndex - 1);
    steward.tick();
    assertEquals(unconfirmed, steward.setbacks());
    assertEquals(List.of(), raft.changes);
    network.applied.put("d", raft.configurationIndex);
    steward.tick();
    assertEquals(List.of("a b c d | "), raft.changes);
  }

  @Test
  void promotionOfALearnerThatIsBehindIsRefusedWithTheReason() {
    raft.members(List.of(A, B, C), List.of(D)).current("d");
    raft.matchIndexes.put("d", 100L);
    raft.commitIndex = 9000;
    registry.with(D, "learner");
    RequestException failure = assertThrows(RequestException.class, () -> calls.promote(D, soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertTrue(
        failure.error().getMessage().contains("d is 8900 entries behind"), failure::getMessage);
  }

  @Test
  void theLeaderDoesNotLeaveTheVotersWhileItLeads() {
    assertThrows(RequestException.class, () -> calls.demote(A, true, soon()));
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
  }

  @Test
  void aMembersEntryFollowsItsConfiguration() {
    Identity moved = FakeNetwork.identity(C).toBuilder().setHttp("c:99").build();
    registration.greeted(moved);
    assertEquals("c:99", entry("c").http());
    int logged = registry.log.size();
    registration.greeted(moved);
    assertEquals(logged, registry.log.size(), "nothing is logged when nothing changed");
    registration.greeted(FakeNetwork.identity(D));
    assertFalse(registry.nodes().containsKey("d"), "a stranger is not registered");
  }

  @Test
  void aFollowerTellsTheLeaderWhenItsOwnEntryIsWrong() {
    raft.follow("b", 6);
    assertTrue(registration.settle());
    FakeRegistry empty = new FakeRegistry(raft);
    Registration unregistered =
        new Registration(raft, empty, empty, health, () -> self, () -> false);
    List<String> greetings = new java.util.concurrent.CopyOnWriteArrayList<>();
    network.answers(
        "b:0",
        request -> {
          greetings.add(request.getFrom().getName());
          return HelloReply.getDefaultInstance();
        });
    assertFalse(unregistered.settle());
    assertEquals(List.of("a"), greetings);
  }

  /** What it had not flushed before a crash it knows again once there is a leader. */
  @Test
  void withoutALeaderANodeTellsWhereItIsThoughItsRegistryIsEmpty() {
    raft.follow("", 6);
    FakeRegistry empty = new FakeRegistry(raft);
    Registration forgetful = new Registration(raft, empty, empty, health, () -> self, () -> false);
    List<String> greetings = new java.util.concurrent.CopyOnWriteArrayList<>();
    network.answers(
        "b:0",
        request -> {
          greetings.add(request.getFrom().getName());
          return HelloReply.getDefaultInstance();
        });
    assertFalse(forgetful.settle());
    org.awaitility.Awaitility.await().until(() -> greetings.contains("a"));
  }

  @Test
  void aLeaderRegistersItself() {
    FakeRegistry empty = new FakeRegistry(raft);
    Registration unregistered =
        new Registration(raft, empty, empty, health, () -> self, () -> false);
    unregistered.settle();
    assertEquals(FakeRegistry.entry(A, "voter"), empty.nodes().get("a"));
    assertTrue(empty.log.getFirst() instanceof RegisterNode);
  }
}
