package io.quorate.server.cluster.membership;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node without a leader checks that the cluster still lists it as a member. The node
 * under test is d, a new learner in the cluster {a, b}.
 */
class OwnMembershipMonitorTest {
  private static final PeerAddress A = peer("a");
  private static final PeerAddress B = peer("b");
  private static final PeerAddress D = peer("d");

  private final FakeReplicator raft = new FakeReplicator("d").members(List.of(A, B), List.of(D));
  private final FakeNetwork network =
      new FakeNetwork().onJoin("b:0", request -> JoinReply.getDefaultInstance());
  private final List<String> removed = new ArrayList<>();
  private final PeerHealth health =
      new PeerHealth(raft, network, network, () -> FakeNetwork.identity(D), Duration.ofSeconds(30));
  private final OwnMembershipMonitor admission =
      new OwnMembershipMonitor(
          new NodeProfile("c", "d", "d:0", "d:1", "d:2", new TreeMap<>(), "voter", "0.1.0"),
          raft,
          health,
          network,
          () -> FakeNetwork.identity(D),
          removed::add);

  /**
   * Makes node "a" respond to Hello requests with the given member list and with node "b" as the
   * leader.
   */
  private void reportMembers(PeerAddress... peers) {
    reportMembers("group", "b:0", peers);
  }

  private void reportMembers(String groupId, String leader, PeerAddress... peers) {
    GroupSpec group =
        new GroupSpec(
            groupId, 1, Stream.of(peers).map(peer -> GroupSpec.Member.of(peer, true)).toList());
    HelloReply reply =
        HelloReply.newBuilder()
            .setSelf(FakeNetwork.identity(A).toBuilder().setGroup(group.toProto()))
            .setLeaderGrpc(leader)
            .build();
    network.onHello("a:0", request -> reply);
  }

  @Test
  void unlistedLearnerRepeatsItsJoinRequest() {
    raft.commitIndex = -1;
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void aLearnerThatIsListedWaits() {
    raft.commitIndex = -1;
    reportMembers(A, B, D);
    admission.check();
    assertEquals(List.of(), network.joined);
  }

  @Test
  void unlistedLearnerWithAPartialLogRepeatsItsJoinRequest() {
    raft.commitIndex = 50;
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
    assertEquals(List.of(), removed);
    admission.check();
    assertEquals(2, network.joined.size(), "until it is listed");
    reportMembers(A, B, D);
    admission.check();
    assertEquals(2, network.joined.size());
  }

  @Test
  void notifiesTheListenerIfTheNodeWasRemoved() {
    raft.commitIndex = 50;
    reportMembers(A, B);
    network.onJoin(
        "b:0",
        request ->
            JoinReply.newBuilder()
                .setRemoved(true)
                .setError(RequestException.refused("d was removed").error())
                .build());
    admission.check();
    assertEquals(List.of("d was removed"), removed);
  }

  @Test
  void otherRejectionsDoNotCountAsRemoval() {
    raft.commitIndex = 50;
    reportMembers(A, B);
    network.onJoin(
        "b:0",
        request ->
            JoinReply.newBuilder()
                .setError(RequestException.refused("d is already running").error())
                .build());
    admission.check();
    assertEquals(List.of(), removed);
    admission.check();
    assertEquals(2, network.joined.size());
  }

  @Test
  void missingResponsesDoNotCountAsRemoval() {
    raft.commitIndex = 50;
    admission.check();
    assertEquals(List.of(), removed);
  }

  @Test
  void learnerWithALeaderAndEntriesSendsNoJoinRequest() {
    raft.follow("b", 9);
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void learnerRepeatsItsJoinRequestAfterLosingLeaderContact() {
    raft.follow("b", 9).commitIndex = 50;
    raft.leaderContactAge = Duration.ofSeconds(4);
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
  }

  @Test
  void longHeartbeatIntervalDoesNotCountAsLostContact() {
    raft.follow("b", 9).commitIndex = 50;
    raft.leaderContactAge = Duration.ofSeconds(4);
    raft.minElectionTimeout = Duration.ofSeconds(10);
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    raft.lastReplyAges.put("a", Duration.ofSeconds(4));
    assertTrue(health.isResponsive("a"));
  }

  @Test
  void learnerWithoutEntriesSendsAJoinRequestDespiteLeaderContact() {
    raft.follow("b", 9).commitIndex = -1;
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
  }

  @Test
  void voterWithLeaderContactSendsNoJoinRequest() {
    raft.voters("a", "b", "d").follow("b", 9).commitIndex = -1;
    reportMembers(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
  }

  @Test
  void ignoresNodesInAnotherGroupOrWithoutALeader() {
    raft.commitIndex = -1;
    reportMembers("another", "b:0", A, B);
    admission.check();
    reportMembers("group", "", A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void keepsTryingAfterARejectionOrTimeout() {
    raft.commitIndex = -1;
    reportMembers(A, B);
    network.onJoin(
        "b:0",
        request ->
            JoinReply.newBuilder().setError(RequestException.refused("not now").error()).build());
    admission.check();
    reportMembers("group", "c:0", A, B);
    admission.check();
    assertEquals(List.of("b:0", "c:0"), network.joined);
  }
}
