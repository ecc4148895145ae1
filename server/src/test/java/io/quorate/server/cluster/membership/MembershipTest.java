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
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.LogEntryVersions;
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

/** Tests joining, promotion, replacement and removal on node a, the leader of {a, b, c}. */
class MembershipTest {
  private static final PeerAddress A = peer("a");
  private static final PeerAddress B = peer("b");
  private static final PeerAddress C = peer("c");

  /** Node b after its data directory was wiped. It has the same name and addresses but a new ID. */
  private static final PeerAddress B2 = peer("b2", "b");

  private static final PeerAddress B_ELSEWHERE =
      new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");

  private static final PeerAddress D = peer("d");

  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").lead(5).caughtUp("b", "c");
  private final FakeNetwork network =
      new FakeNetwork().startNode(A, "group").startNode(B, "group").startNode(C, "group");
  private final FakeRegistry registry =
      new FakeRegistry(raft).with(A, "voter").with(B, "voter").with(C, "voter");
  private final Identity self = FakeNetwork.identity(A);
  private final PeerHealth health =
      new PeerHealth(raft, network, network, () -> self, Duration.ofSeconds(30));
  private final MembershipChanger reconfiguration = new MembershipChanger(raft, () -> {});
  private final MemberRegistrar registration =
      new MemberRegistrar(raft, registry, registry, health, () -> self);
  private long nanos;
  private int versionInLog = 1;
  private final MembershipReconciler reconciler =
      new MembershipReconciler(
          raft,
          reconfiguration,
          registration,
          health,
          registry,
          new LogEntryVersions(1, () -> versionInLog),
          () -> nanos);
  private final NodeProfile profile =
      new NodeProfile("c", "a", "a:0", "a:1", "a:2", new TreeMap<>(), "voter", "0.1.0");
  private final JoinService joins =
      new JoinService(profile, raft, health, registration, reconciler, _ -> false, Runnable::run);
  private final MembershipAdmin admin =
      new MembershipAdmin(raft, reconfiguration, registration, reconciler, health, registry);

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

  private static String rejectionMessage(JoinReply reply) {
    assertEquals(ErrorCode.REFUSED, reply.getError().getCode(), reply::toString);
    return reply.getError().getMessage();
  }

  /**
   * Simulates node b losing its data and rejoining under the new ID b2, as a learner that is
   * running and fully caught up.
   */
  private void wipedAndRejoined() {
    raft.unresponsive("b");
    network.startNode(B2, "");
    assertFalse(join(B2).hasError());
    network.startNode(B2, "group");
    raft.caughtUp("b2");
  }

  private RegisterNode entry(String id) {
    return Objects.requireNonNull(registry.nodes().get(id));
  }

  private static Deadline soon() {
    return Deadline.after(Duration.ofMillis(300));
  }

  @Test
  void admitsANewPeerAsALearnerAndAddsItOnceStarted() {
    network.startNode(D, "");
    JoinReply reply = join(D);
    GroupSpec group = GroupSpec.of(reply.getGroup());
    assertFalse(group.peer("d").orElseThrow().voter());
    assertTrue(group.peer("a").orElseThrow().voter());
    assertTrue(reconciler.tick(), "the leader waits for d to start");
    assertEquals(List.of(), raft.changes, "a peer must not be added before it is running");
    network.startNode(D, "group");
    reconciler.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void movedNodeAnnouncesItsAddressWhileThereIsNoLeader() {
    Identity moved =
        self.toBuilder()
            .setGrpc("new:0")
            .addAllInitialMembers(List.of("a=new:0", "b=b:0", "c=c-new:0"))
            .build();
    List<String> contacted = new ArrayList<>();
    for (String address : List.of("new:0", "b:0", "c:0", "c-new:0")) {
      network.onHello(
          address,
          request -> {
            assertEquals(moved, request.getFrom());
            contacted.add(address);
            return HelloReply.getDefaultInstance();
          });
    }
    var announced =
        new MemberRegistrar(
            raft,
            registry,
            registry,
            new PeerHealth(raft, network, network, () -> moved, Duration.ofSeconds(30)),
            () -> moved);
    raft.become(new Leadership(Role.CANDIDATE, 6, "", false));
    assertFalse(announced.syncOwnEntry());
    assertEquals(List.of("b:0", "c-new:0", "c:0"), contacted);
    raft.lead(7);
    announced.syncOwnEntry();
    assertEquals("new:0", entry("a").grpc());
    contacted.clear();
    raft.become(new Leadership(Role.CANDIDATE, 8, "", false));
    assertTrue(announced.syncOwnEntry());
    assertEquals(List.of(), contacted, "the registry already has the new address");
  }

  @Test
  void rejectsAPeerThatDoesNotSupportTheLogEntryVersion() {
    network.startNode(D, "");
    assertFalse(join(D).hasError(), "the log has only version 1 entries");
    versionInLog = 2;
    assertEquals(
        "the log has entries of version 2, but d supports only up to version 1; upgrade it",
        rejectionMessage(join(D)));
    assertFalse(join(D, identity -> identity.setEntryVersion(2)).hasError());
  }

  @Test
  void retriesAFailedAdditionWithBackoffAndReportsTheReason() {
    network.startNode(D, "group");
    assertFalse(join(D).hasError());
    raft.changeFailure = RequestException.timeout(Outcome.UNKNOWN, "d did not catch up in time");
    int tries = 0;
    for (int ms = 0; ms < 20_000; ms += 250) {
      assertTrue(reconciler.tick());
      assertFalse(join(D).hasError(), "a repeated join request must not reset the backoff");
      nanos += Duration.ofMillis(250).toNanos();
      tries = raft.changes.size();
    }
    assertTrue(tries >= 5 && tries <= 9, tries + " tries in 20 s");
    assertEquals(Map.of("d", "d did not catch up in time"), reconciler.pendingReasons());
    RequestException late =
        assertThrows(RequestException.class, () -> admin.add("d:0", "voter", soon()));
    assertTrue(
        late.error().getMessage().contains("last status: d did not catch up in time"),
        late::getMessage);
    raft.changeFailure = null;
    nanos += Duration.ofSeconds(8).toNanos();
    reconciler.tick();
    assertEquals("a b c | d", raft.changes.getLast());
    assertEquals(tries + 1, raft.changes.size());
    assertFalse(reconciler.pendingReasons().containsValue("d did not catch up in time"));
  }

  @Test
  void failedAdditionDoesNotBlockOtherPromotions() {
    raft.members(List.of(A, B, C), List.of(peer("e"))).caughtUp("e");
    registry.with(peer("e"), "voter");
    network.startNode(D, "group").startNode(peer("e"), "group");
    assertFalse(join(D).hasError());
    raft.changeFailure = RequestException.unavailable("not now");
    reconciler.tick();
    assertEquals(List.of("a b c | d e", "a b c e | "), raft.changes);
    assertEquals(Map.of("d", "not now", "e", "not now"), reconciler.pendingReasons());
  }

  @Test
  void backsOffAfterAFailedPromotion() {
    raft.members(List.of(A, B, C), List.of(D)).caughtUp("d");
    registry.with(D, "voter");
    network.startNode(D, "group");
    raft.changeFailure = RequestException.unavailable("not now");
    reconciler.tick();
    reconciler.tick();
    assertEquals(1, raft.changes.size());
    nanos += Duration.ofMillis(500).toNanos();
    reconciler.tick();
    assertEquals(2, raft.changes.size());
  }

  @Test
  void clearsPendingChangesAfterLosingLeadership() {
    raft.members(List.of(A, B, C), List.of(D)).unresponsive("d");
    registry.with(D, "voter");
    reconciler.tick();
    assertEquals(Set.of("d"), reconciler.pendingReasons().keySet());
    raft.follow("b", 6);
    reconciler.tick();
    assertEquals(Map.of(), reconciler.pendingReasons());
  }

  @Test
  void unregistersAPeerThatNeverStartedAndLetsItRetry() {
    network.startNode(D, "");
    assertFalse(join(D).hasError());
    assertTrue(entry("d").joining());
    raft.follow("b", 6);
    reconciler.tick();
    raft.lead(7);
    reconciler.tick();
    assertEquals(new ForgetNode("d", false), registry.log.getLast());
    assertFalse(join(D).hasError());
    network.startNode(D, "group");
    reconciler.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void aPeerThatWasAddedIsRecordedAsAMember() {
    network.startNode(D, "group");
    join(D, d -> d.setIntendedRole("learner"));
    reconciler.tick();
    assertTrue(entry("d").joining(), "d was not a member when it was registered");
    reconciler.tick();
    assertFalse(entry("d").joining());
    assertEquals("learner", entry("d").intendedRole());
    int logged = registry.log.size();
    reconciler.tick();
    assertEquals(logged, registry.log.size());
  }

  @Test
  void aMemberThatLeftUnderAnEarlierLeaderIsRememberedAsRemoved() {
    // Node d is still registered but is no longer a Raft member, as after a removal.
    registry.with(D, "voter");
    reconciler.tick();
    assertEquals(List.of(new ForgetNode("d", true)), registry.log);
  }

  @Test
  void aCommittedRemovalSucceedsAlthoughLeadershipIsLostAfterward() {
    raft.afterChange = () -> raft.follow("b", 6);
    assertEquals(List.of("a", "b"), admin.remove(C, false, soon()).getVotersList());
    raft.lead(7);
    reconciler.tick();
    assertTrue(registry.isRemoved("c"));
  }

  @Test
  void doesNotReadmitARemovedMember() {
    admin.remove(C, false, soon());
    assertTrue(registry.isRemoved("c"));
    JoinReply reply = join(C);
    assertTrue(reply.getRemoved());
    assertTrue(rejectionMessage(reply).contains("move its data directory aside"), reply::toString);
    RequestException failure =
        assertThrows(RequestException.class, () -> admin.add("c:0", "voter", soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertTrue(failure.error().getMessage().contains("move its data directory aside"));
    reconciler.tick();
    assertEquals(List.of("a b | "), raft.changes);
    network.startNode(peer("c2", "c"), "");
    assertFalse(join(peer("c2", "c")).hasError(), "after its directory was emptied");
  }

  @Test
  void aWipedVoterThatWasReplacedIsNotAdmittedAgain() {
    wipedAndRejoined();
    reconciler.tick();
    reconciler.tick();
    assertEquals(Set.of("a", "b2", "c"), raft.membership().voters());
    assertTrue(registry.isRemoved("b"));
    network.startNode(B, "group");
    assertTrue(join(B).getRemoved());
  }

  @Test
  void recordsANewPeerAsAMemberBeforeRemovingIt() {
    network.startNode(D, "group");
    join(D, d -> d.setIntendedRole("learner"));
    reconciler.tick();
    assertTrue(entry("d").joining());
    admin.remove(D, false, soon());
    List<Object> last =
        List.copyOf(registry.log.subList(registry.log.size() - 2, registry.log.size()));
    assertEquals(List.of(FakeRegistry.entry(D, "learner"), new ForgetNode("d", true)), last);
  }

  @Test
  void joinRequestsAreIdempotent() {
    network.startNode(D, "");
    JoinReply first = join(D);
    assertEquals(first, join(D));
    network.startNode(D, "group");
    reconciler.tick();
    assertEquals(GroupSpec.of(first.getGroup()), GroupSpec.of(join(D).getGroup()));
    reconciler.tick();
    assertEquals(1, raft.changes.size());
  }

  @Test
  void followerRedirectsAJoinRequestToTheLeader() {
    raft.follow("b", 6);
    JoinReply reply = join(D);
    assertEquals(ErrorCode.NOT_LEADER, reply.getError().getCode());
    assertEquals("b:0", reply.getError().getLeader());
  }

  @Test
  void rejectsAPeerWithTheWrongClusterProtocolOrAddress() {
    network.startNode(D, "");
    assertTrue(rejectionMessage(join(D, d -> d.setCluster("other"))).contains("\"other\""));
    assertTrue(rejectionMessage(join(D, d -> d.setProtocol(9))).contains("9"));
    assertTrue(rejectionMessage(join(D, d -> d.setProtocol(1))).contains("uses 1;"));
    assertTrue(
        rejectionMessage(join(D, d -> d.setNodeId("liar")))
            .contains("belongs to d (d), not to d (liar)"));
    network.stopNode(D);
    assertTrue(rejectionMessage(join(D)).contains("no response from d:0"));
    assertEquals(List.of(), registry.log);
  }

  @Test
  void rejectsThePeerIfALiveMemberHasItsName() {
    PeerAddress twin = new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");
    network.startNode(twin, "");
    assertTrue(rejectionMessage(join(twin)).contains("b is already running at b:0"));
    network.stopNode(B);
    assertTrue(
        rejectionMessage(join(twin)).contains("may come back"), "b acknowledged appends recently");
    raft.unresponsive("b");
    assertFalse(join(twin).hasError(), "b responds to neither appends nor Hello");
  }

  @Test
  void doesNotReplaceARestartingMember() {
    PeerAddress twin = new PeerAddress("twin", "b", "elsewhere:0", "elsewhere:1", "");
    network.startNode(twin, "").stopNode(B);
    raft.lastReplyAges.put("b", Duration.ofSeconds(7));
    assertTrue(rejectionMessage(join(twin)).contains("quorate node remove "));
    RequestException added =
        assertThrows(RequestException.class, () -> admin.add("elsewhere:0", "voter", soon()));
    assertTrue(added.error().getMessage().contains("may come back"), added::getMessage);
    raft.lastReplyAges.remove("b");
    assertTrue(
        rejectionMessage(join(twin)).contains("may come back"),
        "a new leader restarts the timeout");
    assertTrue(
        joins
            .waitingReplacements()
            .getFirst()
            .startsWith("a new node b at elsewhere:0 is waiting"));
    admin.remove(B, false, soon());
    assertFalse(join(twin).hasError(), "the operator removed b");
    assertEquals(List.of(), joins.waitingReplacements());
  }

  @Test
  void newIdAtTheSameAddressAllowsImmediateReplacement() {
    network.startNode(B2, "");
    assertFalse(join(B2).hasError(), "even though b acknowledged an append 50 ms ago");
  }

  @Test
  void aWipedVoterIsRemovedJustBeforeItsReplacementIsPromoted() {
    wipedAndRejoined();
    raft.matchIndexes.put("b2", -1L);
    raft.commitIndex = 5000;
    raft.matchIndexes.put("c", 5000L);
    reconciler.tick();
    assertEquals(
        List.of("a b c | b/b2"),
        raft.changes,
        "while b2 lags, it stays a learner and b stays a voter");
    raft.matchIndexes.put("b2", 4000L);
    reconciler.tick();
    assertEquals(List.of("a b c | b/b2", "a c | b/b2", "a b/b2 c | "), raft.changes);
    assertFalse(registry.nodes().containsKey("b"), "the old identity is forgotten");
    assertTrue(registry.log.contains(new ForgetNode("b", true)));
  }

  @Test
  void resumesAnInterruptedReplacementInTheNextTerm() {
    wipedAndRejoined();
    raft.members(List.of(A, B, C), List.of(B2));
    raft.afterChange =
        () -> {
          raft.follow("c", 6);
          raft.changeFailure = RequestException.notLeader("", "this node is not the leader");
        };
    assertThrows(RequestException.class, reconciler::tick);
    reconciler.tick();
    assertEquals(Set.of("a", "c"), raft.membership().voters());

    raft.afterChange = () -> {};
    raft.changeFailure = null;
    raft.lead(7);
    reconciler.tick();
    assertEquals(Set.of("a", "b2", "c"), raft.membership().voters());
    assertTrue(registry.isRemoved("b"));
  }

  @Test
  void doesNotReplaceAWipedVoterWhileAnotherIsUnresponsive() {
    wipedAndRejoined();
    raft.unresponsive("c");
    reconciler.tick();
    reconciler.tick();
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
    raft.caughtUp("c");
    reconciler.tick();
    assertEquals(Set.of("a", "b2", "c"), raft.membership().voters());
  }

  @Test
  void responsesFromAWipedVotersAddressDoNotCountTowardAMajority() {
    wipedAndRejoined();
    raft.unresponsive("c");
    // Ratis may attribute the responses of b2 to b, because both have the same address.
    raft.caughtUp("b");
    reconciler.tick();
    reconciler.tick();
    assertEquals(List.of("a b c | b/b2"), raft.changes);
  }

  @Test
  void neverReplacesALiveVoter() {
    wipedAndRejoined();
    // The old process of node b is still running, so b must remain a voter.
    network.startNode(B, "group");
    reconciler.tick();
    assertTrue(raft.membership().voters().contains("b"));
    assertFalse(raft.membership().voters().contains("b2"));
  }

  @Test
  void doesNotPromoteAnIntendedLearner() {
    network.startNode(D, "group");
    join(D, d -> d.setIntendedRole("learner"));
    raft.caughtUp("d");
    reconciler.tick();
    reconciler.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void witnessVotesAndCannotChangeItsRole() {
    network.startNode(D, "group");
    join(D, d -> d.setIntendedRole("witness"));
    raft.caughtUp("d");
    reconciler.tick();
    reconciler.tick();
    assertEquals(Set.of("a", "b", "c", "d"), raft.membership().voters());
    assertThrows(RequestException.class, () -> admin.demote(D, false, soon()));
    registration.recordIntendedVoters(List.of("c", "d"), soon());
    assertEquals("witness", entry("d").intendedRole());
  }

  @Test
  void allowsOneWitnessThatReplacesNoDataMember() {
    raft.unresponsive("b");
    network.startNode(B2, "").startNode(D, "");
    assertTrue(
        rejectionMessage(join(B2, b -> b.setIntendedRole("witness"))).contains("another name"));
    assertFalse(join(D, d -> d.setIntendedRole("witness")).hasError());
    PeerAddress e = peer("e");
    network.startNode(e, "");
    assertTrue(
        rejectionMessage(join(e, it -> it.setIntendedRole("witness"))).contains("node remove d"));
    PeerAddress d2 = peer("d2", "d");
    network.startNode(d2, "");
    assertFalse(join(d2, d -> d.setIntendedRole("witness")).hasError(), "its disk was lost");
  }

  @Test
  void updatesTheRoleOfAPeerReconfiguredBeforeItsFirstStart() {
    network.startNode(D, "");
    assertFalse(join(D, d -> d.setIntendedRole("witness")).hasError());
    assertFalse(join(D, d -> d.setIntendedRole("learner")).hasError());
    assertEquals("learner", entry("d").intendedRole());
    raft.members(List.of(A, B, C), List.of(D));
    registration.onHello(FakeNetwork.identity(D).toBuilder().setIntendedRole("witness").build());
    assertEquals("witness", entry("d").intendedRole());
  }

  @Test
  void rejectsAWitnessIfThePrimaryIsAppointed() {
    raft.hasPrimary = true;
    assertTrue(
        rejectionMessage(join(D, peer -> peer.setIntendedRole("witness")))
            .contains("auto-failover on"));
  }

  @Test
  void aReplicaOfAPrimaryNeverVotes() {
    raft.hasPrimary = true;
    network.startNode(D, "group");
    join(D, d -> d.setIntendedRole("voter"));
    raft.caughtUp("d");
    reconciler.tick();
    reconciler.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
  }

  @Test
  void replacesADeadLearnerImmediately() {
    PeerAddress d2 = peer("d2", "d");
    raft.members(List.of(A, B, C), List.of(D)).unresponsive("d");
    registry.with(D, "learner");
    network.startNode(d2, "");
    join(d2, d -> d.setIntendedRole("learner"));
    network.startNode(d2, "group");
    reconciler.tick();
    assertEquals(List.of("a b c | d/d2"), raft.changes);
  }

  /**
   * An unresponsive replica may still be running behind a network partition, where it could be
   * promoted to primary.
   */
  @Test
  void doesNotRemoveAReplicaWhileUnresponsiveReplicasCouldPromote() {
    raft.members(List.of(A), List.of(B, C, D)).lead(2);
    raft.replicas = new ReplicaSet("a", Set.of("a", "b", "c"), 2, "semi-sync", 1, false, 1, false);
    raft.unresponsive("b");
    raft.unresponsive("c");
    RequestException failure =
        assertThrows(RequestException.class, () -> admin.remove(B, false, soon()));
    assertTrue(failure.error().getMessage().contains("could promote a new primary"));
    assertEquals(List.of(), raft.changes);
    raft.caughtUp("c");
    admin.remove(B, false, soon());
    assertEquals(List.of("a | c d"), raft.changes);
  }

  /** Makes node a the primary of the given replicas in semi-sync mode. */
  private void primaryOf(PeerAddress... replicas) {
    raft.hasPrimary = true;
    raft.members(List.of(A), List.of(replicas)).lead(2);
    Set<String> members = new HashSet<>(raft.membership().learners());
    members.add("a");
    raft.replicas = new ReplicaSet("a", members, 2, "semi-sync", 1, false);
  }

  private void cutOff(PeerAddress... peers) {
    for (PeerAddress peer : peers) {
      raft.unresponsive(peer.id());
      network.stopNode(peer);
    }
  }

  private void assertNotAdmitted(PeerAddress peer) {
    String reason = rejectionMessage(join(peer));
    assertTrue(reason.contains("could promote a new primary"), reason);
    assertTrue(reason.contains("quorate node remove --force"), reason);
    reconciler.tick();
    assertEquals(List.of(), raft.changes);
  }

  private void assertAdmitted(PeerAddress peer, String change) {
    assertFalse(join(peer).hasError());
    reconciler.tick();
    assertEquals(change, raft.changes.getLast());
  }

  /** A removed replica receives no further messages, so it never learns of its removal. */
  @Test
  void doesNotRemoveALiveReplicaThatCouldPromoteWithAnUnresponsiveOne() {
    primaryOf(B, C);
    cutOff(C);
    assertThrows(RequestException.class, () -> admin.remove(B, false, soon()));
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void doesNotReplaceAReplicaWhileUnresponsiveReplicasCouldPromote() {
    primaryOf(B, C);
    cutOff(B, C);
    network.startNode(B_ELSEWHERE, "group");
    assertNotAdmitted(B_ELSEWHERE);
    RequestException added =
        assertThrows(RequestException.class, () -> admin.add("elsewhere:0", "learner", soon()));
    assertEquals(ErrorCode.REFUSED, added.error().getCode());
    raft.caughtUp("c");
    assertAdmitted(B_ELSEWHERE, "a | b/twin c");
  }

  @Test
  void replacementWaitsIfAnotherReplicaStopsRespondingAfterAdmission() {
    primaryOf(B, C);
    cutOff(B);
    network.startNode(B_ELSEWHERE, "group");
    assertFalse(join(B_ELSEWHERE).hasError());
    cutOff(C);
    reconciler.tick();
    assertEquals(List.of(), raft.changes);
    assertTrue(
        reconciler.pendingReason("twin").orElseThrow().contains("quorate node remove --force"));
  }

  @Test
  void theOnlyReplicaIsReplacedAtAnotherAddressAfterItWasRemovedByForce() {
    primaryOf(B);
    cutOff(B);
    network.startNode(B_ELSEWHERE, "group");
    assertNotAdmitted(B_ELSEWHERE);
    admin.remove(B, true, soon());
    assertAdmitted(B_ELSEWHERE, "a | b/twin");
  }

  @Test
  void replacesAWipedSoleReplicaImmediately() {
    primaryOf(B);
    cutOff(B);
    network.startNode(B2, "group");
    assertAdmitted(B2, "a | b/b2");
  }

  @Test
  void aWipedReplicaIsReplacedThoughThePrimaryDoesNotKnowItsNameYet() {
    primaryOf(new PeerAddress("old", "old", "b:0", "b:1", ""));
    network.startNode(B2, "group");
    assertAdmitted(B2, "a | b/b2");
  }

  /**
   * Finding a different node at a replica's address does not prove that the replica lost its data,
   * because the replica may have moved to another address.
   */
  @Test
  void differentNameAtAReplicasAddressDoesNotProveAWipe() {
    primaryOf(B2);
    cutOff(B2);
    PeerAddress other = new PeerAddress("e", "e", "b:0", "b:1", "b:2");
    network.startNode(other, "group");
    assertNotAdmitted(other);
  }

  /**
   * Replicas b and c may have promoted c before b lost its disk, in which case c has the latest
   * writes.
   */
  @Test
  void wipedReplicaWaitsForAnUnresponsiveReplicaItMayHavePromoted() {
    primaryOf(B, C);
    cutOff(B, C);
    network.startNode(B2, "group");
    assertNotAdmitted(B2);
    raft.caughtUp("c");
    assertAdmitted(B2, "a | b/b2 c");
  }

  @Test
  void replacesAWipedReplicaIfTooFewAreUnresponsiveToPromote() {
    primaryOf(B, C, D);
    raft.caughtUp("d");
    cutOff(B, C);
    network.startNode(B2, "group");
    assertAdmitted(B2, "a | b/b2 c d");
  }

  @Test
  void replicasThatWereAllWipedAreReplaced() {
    primaryOf(B, C);
    cutOff(B, C);
    PeerAddress c2 = peer("c2", "c");
    network.startNode(B2, "group").startNode(c2, "group");
    assertAdmitted(B2, "a | b/b2");
    assertAdmitted(c2, "a | b/b2 c/c2");
  }

  @Test
  void rejectsChangesDuringAJointConfiguration() {
    raft.joint(Set.of("a", "b", "c"), Set.of("a", "b"));
    RequestException failure =
        assertThrows(RequestException.class, () -> admin.remove(C, true, soon()));
    assertEquals(ErrorCode.UNAVAILABLE, failure.error().getCode());
    assertEquals(List.of(), raft.changes);
  }

  @Test
  void addWaitsUntilTheNodeVotes() {
    network.startNode(D, "group");
    raft.caughtUp("d");
    Thread ticking = Thread.startVirtualThread(() -> tickUntil("d"));
    MembershipReply reply = admin.add("d:0", "voter", Deadline.after(Duration.ofSeconds(10)));
    assertEquals(List.of("a", "b", "c", "d"), reply.getVotersList());
    ticking.interrupt();
  }

  @Test
  void aStandbyVotesIfTheClusterElectsItsLeader() {
    network.startNode(D, "group");
    raft.caughtUp("d");
    assertThrows(RequestException.class, () -> admin.add("d:0", "witness", soon()));
    Thread ticking = Thread.startVirtualThread(() -> tickUntil("d"));
    MembershipReply reply = admin.add("d:0", "standby", Deadline.after(Duration.ofSeconds(10)));
    ticking.interrupt();
    assertEquals(List.of("a", "b", "c", "d"), reply.getVotersList());
  }

  @Test
  void aStandbyOfAnAppointedPrimaryIsAReplica() {
    primaryOf(B, C);
    network.startNode(C, "group");
    assertEquals(List.of("b", "c"), admin.add("c:0", "standby", soon()).getLearnersList());
  }

  private void tickUntil(String voter) {
    while (!raft.membership().voters().contains(voter) && !Thread.currentThread().isInterrupted()) {
      reconciler.tick();
      Thread.onSpinWait();
    }
  }

  @Test
  void addAsLearnerOverridesTheConfiguredRole() {
    network.startNode(D, "group");
    raft.caughtUp("d");
    Thread ticking = Thread.startVirtualThread(() -> tickUntil("d"));
    MembershipReply reply = admin.add("d:0", "learner", Deadline.after(Duration.ofSeconds(10)));
    ticking.interrupt();
    assertEquals(List.of("d"), reply.getLearnersList());
    reconciler.tick();
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
  }

  @Test
  void addRejectsNodesThatCannotJoin() {
    RequestException unreachable =
        assertThrows(RequestException.class, () -> admin.add("x:0", "voter", soon()));
    assertEquals(ErrorCode.REFUSED, unreachable.error().getCode());
    assertTrue(unreachable.error().getMessage().contains("TLS errors"), unreachable::getMessage);
    network.startNode(D, "another group");
    RequestException member =
        assertThrows(RequestException.class, () -> admin.add("d:0", "voter", soon()));
    assertTrue(member.error().getMessage().contains("another group"));
    network.startNode(D, "");
    RequestException idle =
        assertThrows(RequestException.class, () -> admin.add("d:0", "voter", soon()));
    assertEquals(ErrorCode.TIMEOUT, idle.error().getCode());
  }

  @Test
  void removalNeedsALiveMajorityOfTheRestUnlessForced() {
    raft.unresponsive("b");
    RequestException failure =
        assertThrows(RequestException.class, () -> admin.remove(C, false, soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertEquals(
        List.of("a", "c"),
        admin.remove(B, false, soon()).getVotersList(),
        "the dead voter can be removed");
    assertEquals(Set.of("a", "c"), raft.membership().voters());
    assertFalse(registry.nodes().containsKey("b"));
    assertEquals(List.of("a"), admin.remove(C, true, soon()).getVotersList());
    RequestException last =
        assertThrows(RequestException.class, () -> admin.remove(A, true, soon()));
    assertTrue(last.error().getMessage().contains("last voter"));
  }

  @Test
  void demotedVoterIsPromotedAgainOnlyByCommand() {
    assertEquals(List.of("c"), admin.demote(C, false, soon()).getLearnersList());
    reconciler.tick();
    assertEquals(Set.of("a", "b"), raft.membership().voters());
    assertEquals("learner", entry("c").intendedRole());
    registration.onHello(FakeNetwork.identity(C).toBuilder().setVersion("0.2.0").build());
    assertEquals(
        "learner",
        entry("c").intendedRole(),
        "the operator's demotion overrides the configured role");
    assertEquals(List.of("a", "b", "c"), admin.promote(C, soon()).getVotersList());
    assertEquals("voter", entry("c").intendedRole());
  }

  /**
   * A learner must catch up before it becomes a voter even if the log is short, because those few
   * entries have been acknowledged to clients.
   */
  @Test
  void aLearnerVotesOnlyOnceItHasTheConfigurationThatNamesIt() {
    raft.members(List.of(A, B, C), List.of(D)).caughtUp("d");
    registry.with(D, "voter");
    network.startNode(D, "group");
    for (long known : new long[] {-1, 0, raft.configurationIndex - 1}) {
      raft.matchIndexes.put("d", known);
      reconciler.tick();
      assertEquals(List.of(), raft.changes, () -> "match index " + known);
      assertEquals(
          Map.of("d", "d is " + (raft.commitIndex - known) + " entries behind"),
          reconciler.pendingReasons());
    }
    raft.matchIndexes.put("d", raft.configurationIndex);
    reconciler.tick();
    assertEquals(List.of("a b c d | "), raft.changes);
  }

  /**
   * A learner's match index is not enough to make it a voter. The learner may have been wiped after
   * acknowledging all entries, or may still be installing a snapshot.
   */
  @Test
  void doesNotPromoteALearnerUntilItConfirmsItsAppliedIndex() {
    raft.members(List.of(A, B, C), List.of(D)).caughtUp("d");
    registry.with(D, "voter");
    Map<String, String> unconfirmed =
        Map.of("d", "d has not confirmed yet that its state is up to date");
    reconciler.tick();
    assertEquals(unconfirmed, reconciler.pendingReasons());
    network.startNode(peer("d2", "d"), "group");
    reconciler.tick();
    assertEquals(unconfirmed, reconciler.pendingReasons());
    network.startNode(D, "group").applied.put("d", raft.configurationIndex - 1);
    reconciler.tick();
    assertEquals(unconfirmed, reconciler.pendingReasons());
    assertEquals(List.of(), raft.changes);
    network.applied.put("d", raft.configurationIndex);
    reconciler.tick();
    assertEquals(List.of("a b c d | "), raft.changes);
  }

  @Test
  void rejectsPromotingALaggingLearnerWithTheReason() {
    raft.members(List.of(A, B, C), List.of(D)).caughtUp("d");
    raft.matchIndexes.put("d", 100L);
    raft.commitIndex = 9000;
    registry.with(D, "learner");
    RequestException failure = assertThrows(RequestException.class, () -> admin.promote(D, soon()));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertTrue(
        failure.error().getMessage().contains("d is 8900 entries behind"), failure::getMessage);
    assertEquals("learner", entry("d").intendedRole());
  }

  @Test
  void promotesALearnerThatFailsACheckAfterPassingOne() {
    var _ = admin.demote(C, false, soon());
    network.nextApplied.addAll(List.of(-1L, Long.MAX_VALUE, -1L, -1L));
    var reply = admin.promote(C, Deadline.after(Duration.ofMinutes(1)));
    assertEquals(List.of("a", "b", "c"), reply.getVotersList());
  }

  @Test
  void aPromotionThatWillBeRetriedIsNotReportedAsNotApplied() {
    var _ = admin.demote(C, false, soon());
    raft.changeFailure = RequestException.unavailable("another change is in progress");
    RequestException failure = assertThrows(RequestException.class, () -> admin.promote(C, soon()));
    assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
    raft.changeFailure = null;
    reconciler.tick();
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
  }

  @Test
  void aDemotionThatHasRecordedTheRoleIsNotReportedAsNotApplied() {
    raft.changeFailure = RequestException.unavailable("another change is in progress");
    var failure = assertThrows(RequestException.class, () -> admin.demote(C, false, soon()));
    assertEquals("learner", entry("c").intendedRole());
    assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
  }

  @Test
  void anAdditionThatContinuesInTheBackgroundIsNotReportedAsNotApplied() {
    network.startNode(D, "group");
    registry.failure = RequestException.overloaded(20, "the Raft log queue is full");
    var failure = assertThrows(RequestException.class, () -> admin.add("d:0", "voter", soon()));
    registry.failure = null;
    reconciler.tick();
    assertEquals(List.of("a b c | d"), raft.changes);
    assertEquals(Outcome.UNKNOWN, failure.error().getOutcome());
  }

  @Test
  void aVoterCannotBeAddedAsALearner() {
    var failure = assertThrows(RequestException.class, () -> admin.add("c:0", "learner", soon()));
    assertTrue(failure.error().getMessage().contains("quorate node demote c"), failure::getMessage);
    assertEquals("voter", entry("c").intendedRole());
  }

  @Test
  void leaderCannotDemoteItself() {
    assertThrows(RequestException.class, () -> admin.demote(A, true, soon()));
    assertEquals("voter", entry("a").intendedRole());
    assertEquals(Set.of("a", "b", "c"), raft.membership().voters());
  }

  @Test
  void aMembersEntryFollowsItsConfiguration() {
    Identity moved = FakeNetwork.identity(C).toBuilder().setHttp("c:99").build();
    registration.onHello(moved);
    assertEquals("c:99", entry("c").http());
    int logged = registry.log.size();
    registration.onHello(moved);
    assertEquals(logged, registry.log.size(), "nothing is logged when nothing changed");
    registration.onHello(FakeNetwork.identity(D));
    assertFalse(registry.nodes().containsKey("d"), "a non-member is not registered");
  }

  @Test
  void followerNotifiesTheLeaderIfItsEntryIsOutdated() {
    raft.follow("b", 6);
    assertTrue(registration.syncOwnEntry());
    FakeRegistry empty = new FakeRegistry(raft);
    MemberRegistrar unregistered = new MemberRegistrar(raft, empty, empty, health, () -> self);
    List<String> senders = new java.util.concurrent.CopyOnWriteArrayList<>();
    network.onHello(
        "b:0",
        request -> {
          senders.add(request.getFrom().getName());
          return HelloReply.getDefaultInstance();
        });
    assertFalse(unregistered.syncOwnEntry());
    assertEquals(List.of("a"), senders);
  }

  /**
   * After a crash, the member registry may be empty, because its unflushed entries are reapplied
   * only once there is a leader.
   */
  @Test
  void announcesItsAddressWithoutALeaderEvenIfTheRegistryIsEmpty() {
    raft.follow("", 6);
    FakeRegistry empty = new FakeRegistry(raft);
    MemberRegistrar restarted = new MemberRegistrar(raft, empty, empty, health, () -> self);
    List<String> senders = new java.util.concurrent.CopyOnWriteArrayList<>();
    network.onHello(
        "b:0",
        request -> {
          senders.add(request.getFrom().getName());
          return HelloReply.getDefaultInstance();
        });
    assertFalse(restarted.syncOwnEntry());
    org.awaitility.Awaitility.await().until(() -> senders.contains("a"));
  }

  @Test
  void aLeaderRegistersItself() {
    FakeRegistry empty = new FakeRegistry(raft);
    MemberRegistrar unregistered = new MemberRegistrar(raft, empty, empty, health, () -> self);
    unregistered.syncOwnEntry();
    assertEquals(FakeRegistry.entry(A, "voter"), empty.nodes().get("a"));
    assertTrue(empty.log.getFirst() instanceof RegisterNode);
  }
}
