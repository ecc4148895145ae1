package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.impl.RoleAssignment;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests membership changes in the Raft layer, and replication to the added members. */
class AddedMemberIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aStoppedLearnerDoesNotBlockTheNextChange() {
    var cluster = start(1);
    var leader = RaftMember.of(cluster.leader());
    RaftMember.addLearner(cluster, "n2").awaitCaughtUpWith(leader);
    cluster.stop("n2");

    RaftMember.addLearner(cluster, "n3").awaitCaughtUpWith(leader);
    assertEquals(2, leader.group().membership().learners().size());

    // The leader must still replicate to the learner that was down.
    cluster.start("n2");
    RaftMember.of(cluster.node("n2")).awaitCaughtUpWith(leader);
  }

  /**
   * Runs with and without write load, because Ratis rechecks a pending membership change only when
   * a new member acknowledges entries or when the leader is idle.
   */
  @ParameterizedTest(name = "one write every {0} ms")
  @ValueSource(longs = {5, 3_600_000})
  void anUnresponsiveLearnerDoesNotBlockTheNextChange(long writeIntervalMs) throws Exception {
    var cluster = start(1);
    var leader = RaftMember.of(cluster.leader());
    try (var _ =
        new BackgroundTask("writes", () -> leader.write().get(10, TimeUnit.SECONDS))
            .every(Duration.ofMillis(writeIntervalMs))) {
      changeMembership(leader, List.of(leader.address()), List.of(absent("unresponsive")));

      RaftMember.addLearner(cluster, "n2").awaitCaughtUpWith(leader);
    }
  }

  @Test
  void rejectsAChangeOfSeveralVoters() throws Exception {
    var cluster = start(2);
    var leader = RaftMember.of(cluster.leader());
    var a = leader.address();
    var b = RaftMember.of(cluster.followers().getFirst()).address();
    var dead = absent("c");
    var d = absent("d");
    changeMembership(leader, List.of(a, b), List.of(dead, d));
    var outdated = leader.group().membership();
    changeMembership(leader, List.of(a, b, dead), List.of(d));
    long index = leader.group().configurationIndex();

    assertRefused(leader.group().setConfiguration(List.of(a, b, d), List.of()));
    // Compared with the outdated membership, the replacement appears to change only one voter.
    var requests = new RaftAdminRequestFactory(a.id(), RaftServerHost.id(leader.group().origin()));
    var server = leader.division().getRaftServer();
    assertRefused(
        new RaftAdminClient(
                server, requests, new RaftExceptionTranslator(() -> ""), () -> 0, Runnable::run)
            .setConfiguration(outdated, List.of(a, b, d), List.of()));
    assertEquals(index, leader.group().configurationIndex());

    changeMembership(leader, List.of(a, b), List.of(d));
    changeMembership(leader, List.of(a, b, d), List.of());
  }

  private static void assertRefused(CompletableFuture<Void> change) {
    var failure = assertThrows(ExecutionException.class, () -> change.get(30, TimeUnit.SECONDS));
    assertEquals(
        ErrorCode.REFUSED,
        assertInstanceOf(RequestException.class, failure.getCause()).error().getCode());
  }

  @Test
  void theNextLeaderCompletesAPromotionOrDemotion() throws Exception {
    var cluster = start(2);
    var leader = RaftMember.of(cluster.leader());
    var a = leader.address();
    var b = RaftMember.of(cluster.followers().getFirst()).address();
    var c = absent("c");
    changeMembership(leader, List.of(a, b), List.of(c));

    changeAcrossAnElection(cluster, List.of(a, b, c), List.of());
    changeAcrossAnElection(cluster, List.of(a, b), List.of(c));
  }

  /** The leader steps down before its change commits, and wins again with the longest log. */
  private static void changeAcrossAnElection(
      Cluster cluster, List<PeerAddress> voters, List<PeerAddress> learners) {
    var leader = RaftMember.of(cluster.leader());
    var link = cluster.network().link(leader.name(), cluster.followers().getFirst().name());
    var group = leader.group();
    long index = group.configurationIndex();

    link.drop();
    var change = group.setConfiguration(voters, learners);
    await().until(() -> group.configurationIndex() > index);
    synchronized (leader.division()) {
      RoleAssignment.stepDown(leader.division());
    }
    var failure = assertThrows(ExecutionException.class, () -> change.get(30, TimeUnit.SECONDS));
    assertEquals(
        Outcome.UNKNOWN,
        assertInstanceOf(RequestException.class, failure.getCause()).error().getOutcome());
    link.release();
    var _ = group.electionControl().start(group.currentTerm());

    await("a leader is ready").until(() -> group.leadership().ready());
    assertEquals(
        voters.stream().map(PeerAddress::id).sorted().toList(),
        group.membership().allVoters().sorted().toList());
  }

  /** The state of a learner when the leader that has begun to promote it fails. */
  enum Learner {
    LACKS_THE_CHANGE,
    HAS_THE_CHANGE,
    HAS_THE_LONGEST_LOG,
    HAS_RESTARTED
  }

  /** Three of the four voters remain, so no leader can be elected without the learner. */
  @ParameterizedTest
  @EnumSource
  void aLearnerTakesPartInTheElectionThatInterruptsItsPromotion(Learner state) throws Exception {
    var cluster = start(3);
    var leader = RaftMember.of(cluster.leader());
    var informed = RaftMember.of(cluster.followers().getFirst());
    var uninformed = cluster.followers().getLast();
    var learner = RaftMember.addLearner(cluster, "n4");
    long index = awaitStableConfiguration(leader, List.of(informed, learner));

    // Without acknowledgments, the leader stays in the joint configuration.
    var network = cluster.network();
    network.link(informed.name(), leader.name()).hold();
    network.link(leader.name(), uninformed.name()).drop();
    if (state == Learner.LACKS_THE_CHANGE) network.link(leader.name(), "n4").drop();
    var _ = leader.group().setConfiguration(leader.group().membership().peers(), List.of());
    awaitConfigurationAfter(index, informed);
    if (state != Learner.LACKS_THE_CHANGE) awaitConfigurationAfter(index, learner);
    if (state == Learner.HAS_THE_LONGEST_LOG) {
      network.link(leader.name(), informed.name()).drop();
      var _ = leader.write();
      await().until(() -> learner.lastIndex() > informed.lastIndex());
    }
    if (state == Learner.HAS_RESTARTED) cluster.stop("n4");
    cluster.node(leader.name()).kill();
    if (state == Learner.HAS_RESTARTED) cluster.node("n4").start();

    await("a leader is ready").until(() -> cluster.readyLeader().isPresent());
    RaftMember.of(cluster.leader()).write().get(30, TimeUnit.SECONDS);
  }

  /** What the leader tries to send only to the leaving voter before it fails. */
  enum Unshared {
    NOTHING,
    THE_CHANGE,
    A_LATER_WRITE,
    THE_FINAL_CONFIGURATION
  }

  /**
   * Three of the four voters remain, so no leader can be elected without the one that is leaving.
   * It cannot campaign once it has the change, and would not vote if it had the longest log.
   */
  @ParameterizedTest(name = "{0}, demoted: {1}, restarted: {2}")
  @CsvSource({
    "NOTHING, false, true",
    "THE_CHANGE, false, false",
    "A_LATER_WRITE, false, false",
    "A_LATER_WRITE, true, true",
    "THE_FINAL_CONFIGURATION, true, false"
  })
  void theOtherVotersElectALeaderWhileOneIsLeaving(
      Unshared unshared, boolean demoted, boolean restarted) throws Exception {
    var cluster = start(4);
    var leader = RaftMember.of(cluster.leader());
    var followers = cluster.followers().stream().map(RaftMember::of).toList();
    var leaving = followers.get(0);
    var informed = followers.get(1);
    var remaining = new ArrayList<>(leader.group().membership().peers());
    remaining.removeIf(peer -> peer.id().equals(leaving.group().self()));
    long index = awaitStableConfiguration(leader, followers);

    // The joint configuration does not commit without an acknowledgment from the leaving voter.
    var network = cluster.network();
    var acknowledgments = network.link(leaving.name(), leader.name());
    var toInformed = network.link(leader.name(), informed.name());
    acknowledgments.hold();
    network.link(leader.name(), followers.get(2).name()).drop();
    if (unshared == Unshared.THE_CHANGE) toInformed.drop();
    var _ =
        leader
            .group()
            .setConfiguration(remaining, demoted ? List.of(leaving.address()) : List.of());
    awaitConfigurationAfter(index, leader);
    if (unshared != Unshared.THE_CHANGE) {
      awaitConfigurationAfter(index, leaving);
      awaitConfigurationAfter(index, informed);
      long joint = leader.group().configurationIndex();
      await().until(() -> leader.group().matchIndex(informed.group().self()) >= joint);
      toInformed.drop();
    }
    if (unshared == Unshared.A_LATER_WRITE) {
      var _ = leader.write();
    } else if (unshared == Unshared.THE_FINAL_CONFIGURATION) {
      acknowledgments.release();
      await().until(() -> leader.group().membership().previousVoters().isEmpty());
    }
    // This takes an election timeout, in which the leader sends all that it is going to send.
    await("the leader has lost its majority").until(() -> !leader.group().leadership().ready());
    if (restarted) cluster.stop(leaving.name());
    cluster.node(leader.name()).kill();
    if (restarted) cluster.node(leaving.name()).start();

    await("a leader is ready").until(() -> cluster.readyLeader().isPresent());
    RaftMember.of(cluster.leader()).write().get(30, TimeUnit.SECONDS);
    cluster.node(leaving.name()).kill();
  }

  /** Blocks until the members have applied a stable configuration, and returns its index. */
  private static long awaitStableConfiguration(RaftMember leader, List<RaftMember> members) {
    await().until(() -> leader.group().membership().previousVoters().isEmpty());
    members.forEach(member -> member.awaitCaughtUpWith(leader));
    return leader.group().configurationIndex();
  }

  /** Blocks until a later configuration entry is in the member's log. */
  private static void awaitConfigurationAfter(long index, RaftMember member) {
    await().until(() -> member.group().configurationIndex() > index);
    await().until(() -> member.lastIndex() >= member.group().configurationIndex());
  }

  /**
   * Ratis does not invalidate its cache of the followers' progress when it restarts an appender. In
   * 3.3.1, this is harmless only because the cache is never used while the leader is a voter.
   */
  @Test
  void aVoterCountsTowardCommitsAfterItsAppenderRestarts() throws Exception {
    var leader = RaftMember.of(start(2).leader());
    long term = leader.group().currentTerm();

    leader.restartAppender();

    assertEquals(term, leader.write().get(30, TimeUnit.SECONDS).position().term());
  }

  private Cluster start(int voters) {
    return clusters.start(Cluster.named("added-member").inProcess().nodes(voters));
  }

  private static PeerAddress absent(String id) {
    return new PeerAddress(id, id, "127.0.0.1:1", "127.0.0.1:1", "");
  }

  private static void changeMembership(
      RaftMember leader, List<PeerAddress> voters, List<PeerAddress> learners) throws Exception {
    leader.group().setConfiguration(voters, learners).get(30, TimeUnit.SECONDS);
  }
}
