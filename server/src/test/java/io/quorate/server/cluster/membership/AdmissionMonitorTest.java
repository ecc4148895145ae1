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

/** On the new learner d of {a, b}. */
class AdmissionMonitorTest {
  private static final PeerAddress A = peer("a");
  private static final PeerAddress B = peer("b");
  private static final PeerAddress D = peer("d");

  private final FakeReplicator raft = new FakeReplicator("d").members(List.of(A, B), List.of(D));
  private final FakeNetwork network =
      new FakeNetwork().admits("b:0", request -> JoinReply.getDefaultInstance());
  private final List<String> removed = new ArrayList<>();
  private final PeerHealth health =
      new PeerHealth(raft, network, network, () -> FakeNetwork.identity(D), Duration.ofSeconds(30));
  private final AdmissionMonitor admission =
      new AdmissionMonitor(
          new NodeProfile("c", "d", "d:0", "d:1", "d:2", new TreeMap<>(), "voter", "0.1.0"),
          raft,
          health,
          network,
          () -> FakeNetwork.identity(D),
          removed::add);

  /** The group's members, as a, which follows b, tells. */
  private void told(PeerAddress... peers) {
    told("group", "b:0", peers);
  }

  private void told(String groupId, String leader, PeerAddress... peers) {
    GroupSpec group =
        new GroupSpec(
            groupId, 1, Stream.of(peers).map(peer -> GroupSpec.Member.of(peer, true)).toList());
    HelloReply reply =
        HelloReply.newBuilder()
            .setSelf(FakeNetwork.identity(A).toBuilder().setGroup(group.toProto()))
            .setLeaderGrpc(leader)
            .build();
    network.answers("a:0", request -> reply);
  }

  @Test
  void aLearnerThatNobodyAddedAsksTheLeaderAgain() {
    raft.commitIndex = -1;
    told(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void aLearnerThatIsListedWaits() {
    raft.commitIndex = -1;
    told(A, B, D);
    admission.check();
    assertEquals(List.of(), network.joined);
  }

  @Test
  void aLearnerThatDiedWhileItWasStagedAsksAgainAlthoughItHasSomeOfTheLog() {
    raft.commitIndex = 50;
    told(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
    assertEquals(List.of(), removed);
    admission.check();
    assertEquals(2, network.joined.size(), "until it is listed");
    told(A, B, D);
    admission.check();
    assertEquals(2, network.joined.size());
  }

  @Test
  void aNodeThatWasRemovedIsToldSo() {
    raft.commitIndex = 50;
    told(A, B);
    network.admits(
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
  void aRefusalForAnotherReasonExcludesNobody() {
    raft.commitIndex = 50;
    told(A, B);
    network.admits(
        "b:0",
        request ->
            JoinReply.newBuilder()
                .setError(RequestException.refused("d is alive elsewhere").error())
                .build());
    admission.check();
    assertEquals(List.of(), removed);
    admission.check();
    assertEquals(2, network.joined.size());
  }

  @Test
  void nobodyAnsweringProvesNothing() {
    raft.commitIndex = 50;
    admission.check();
    assertEquals(List.of(), removed);
  }

  @Test
  void aLearnerThatHearsOfALeaderAndHasEntriesAsksNobody() {
    raft.follow("b", 9);
    told(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void aLearnerWhoseLeaderWasReplacedWhileItStagedItAsksAgain() {
    raft.follow("b", 9).commitIndex = 50;
    raft.leaderSilence = Duration.ofSeconds(4);
    told(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
  }

  @Test
  void thePauseBetweenTwoHeartbeatsIsNoSilence() {
    raft.follow("b", 9).commitIndex = 50;
    raft.leaderSilence = Duration.ofSeconds(4);
    raft.minElectionTimeout = Duration.ofSeconds(10);
    told(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    raft.silences.put("a", Duration.ofSeconds(4));
    assertTrue(health.isInTouch("a"));
  }

  @Test
  void aLearnerWithoutEntriesAsksEvenIfItHearsOfALeader() {
    raft.follow("b", 9).commitIndex = -1;
    told(A, B);
    admission.check();
    assertEquals(List.of("b:0"), network.joined);
  }

  @Test
  void aVoterThatHearsOfALeaderNeedsNoEntriesToBeCountedIn() {
    raft.voters("a", "b", "d").follow("b", 9).commitIndex = -1;
    told(A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
  }

  @Test
  void whoIsOfAnotherGroupOrKnowsNoLeaderIsNotBelieved() {
    raft.commitIndex = -1;
    told("another", "b:0", A, B);
    admission.check();
    told("group", "", A, B);
    admission.check();
    assertEquals(List.of(), network.joined);
    assertEquals(List.of(), removed);
  }

  @Test
  void aRefusalOrASilentLeaderIsNoReasonToGiveUp() {
    raft.commitIndex = -1;
    told(A, B);
    network.admits(
        "b:0",
        request ->
            JoinReply.newBuilder().setError(RequestException.refused("not now").error()).build());
    admission.check();
    told("group", "c:0", A, B);
    admission.check();
    assertEquals(List.of("b:0", "c:0"), network.joined);
  }
}
