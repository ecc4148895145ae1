package io.quorate.e2e.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus.State;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnavailableException;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that all nodes have the same voters and entries after a voter, n1, returns to a cluster
 * that has changed in its absence.
 *
 * <p>A new leader appends its configuration, which would repair a wrong one. The tests therefore
 * compare the voters before they cause another election.
 */
@Timeout(120)
class ReturningVoterIT {
  private static final List<String> THREE = List.of("n1", "n2", "n3");
  private static final List<String> FIVE = List.of("n1", "n2", "n3", "n4", "n5");
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The timeout of requests that cannot be committed. */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aFormerLeaderWithAnUncommittedWriteCountsAddedVoters() {
    var cluster = create(consensus(3));
    stopLeaderWithUncommittedWrite(cluster);
    growToFive(cluster);

    cluster.start("n1");

    assertAll(() -> assertVoters(cluster, FIVE), () -> assertTwoOfFiveAcknowledgeNothing(cluster));
  }

  @Test
  void aFormerLeaderWithAnUncommittedWriteDropsARemovedVoter() {
    var cluster = create(consensus(4));
    stopLeaderWithUncommittedWrite(cluster);
    transferLeadership(cluster, "n2");
    cluster.node("n2").client().admin().forceRemoveNode("n4");
    cluster.stop("n4");

    cluster.start("n1");

    assertVoters(cluster, THREE);
  }

  @Test
  void aFormerLeaderWithAnUncommittedWriteCountsTheReplacementOfAWipedVoter() {
    var cluster = create(consensus(5));
    stopLeaderWithUncommittedWrite(cluster);
    transferLeadership(cluster, "n2");
    cluster.stop("n5");
    cluster.node("n5").wipe();
    cluster.start("n5");
    awaitPromoted(cluster, "n5");

    cluster.start("n1");

    assertVoters(cluster, FIVE);
  }

  @Test
  void aResyncOfAHaltedNodeBringsTheVoters() throws Exception {
    var cluster = create(consensus(3));
    startWithLeader(cluster, "n2");
    stopAndHalt(cluster);
    growToFive(cluster);

    assertAll(
        () -> assertResyncBringsFiveVoters(cluster),
        () -> {
          cluster.stop("n1");
          cluster.start("n1");
          assertAll("after a restart", () -> assertVoters(cluster, FIVE));
        });
  }

  @Test
  void aHaltedNodeIsResyncedFromALeaderThatJoinedAfterTheHalt() throws Exception {
    var cluster = create(consensus(3));
    startWithLeader(cluster, "n2");
    stopAndHalt(cluster);
    growToFive(cluster);
    transferLeadership(cluster, "n4");

    assertResyncBringsFiveVoters(cluster);
  }

  private static void stopAndHalt(Cluster cluster) throws IOException {
    cluster.stop("n1");
    cluster.allowErrors("halted by a test");
    new StateDirectory(cluster.node("n1").group().resolve("state"))
        .markUnusable("halted by a test");
  }

  private static void assertResyncBringsFiveVoters(Cluster cluster) {
    cluster.node("n1").start();
    cluster.node("n1").awaitState(State.HALTED);
    var admin = cluster.node("n2").client().admin();
    await()
        .ignoreException(UnavailableException.class)
        .untilAsserted(() -> admin.startResync("n1"));
    await().until(() -> admin.resyncStatus("n1"), it -> it.state() == ResyncStatus.State.DONE);
    assertVoters(cluster, FIVE);
  }

  @Test
  void aFullSyncAfterTheLossOfTheStateBringsTheVoters() throws IOException {
    var cluster = create(consensus(3));
    cluster.node("n1").set("raft.log_retention_bytes", "8MiB");
    startWithLeader(cluster, "n2");
    writeUntilPurged(cluster, List.of("n1"));
    cluster.stop("n1");
    growToFive(cluster);
    DurableFiles.deleteTree(cluster.node("n1").group().resolve("state"));

    cluster.start("n1");

    assertVotersAfterFullSyncAndRestart(cluster, FIVE);
  }

  @Test
  void aFullSyncBringsTheVotersEvenIfTheConfigurationFileIsUnwritable() throws IOException {
    var cluster = create(consensus(3).set("raft.log_retention_bytes", "8MiB"));
    startWithLeader(cluster, "n2");
    cluster.stop("n1");
    growToFive(cluster);
    writeUntilPurged(cluster, others(cluster));
    var obstacle = cluster.node("n1").group().resolve("current/raft-meta.conf.new");
    Files.createDirectory(obstacle);

    cluster.start("n1");
    Files.deleteIfExists(obstacle);

    assertVotersAfterFullSyncAndRestart(cluster, FIVE);
  }

  @Test
  void aSnapshotNoticeFromADeposedLeaderChangesNoVoters() {
    var cluster = create(consensus(3));
    startWithLeader(cluster, "n1");
    var follower = status(cluster, "n3");
    var delayed = snapshotNotice(cluster, follower);
    transferLeadership(cluster, "n2");
    growToFive(cluster);
    assertVoters(cluster, FIVE);

    assertEquals(InstallSnapshotResult.NOT_LEADER, send(delayed, follower).getResult());

    assertVoters(cluster, FIVE);
  }

  /** Returns the request with which the leader, n1, would now tell a follower to do a full sync. */
  private static InstallSnapshotRequestProto snapshotNotice(Cluster cluster, NodeStatus follower) {
    var view = clusterStatus(cluster, "n1");
    var notice = InstallSnapshotRequestProto.newBuilder().setLeaderTerm(view.getTerm());
    notice
        .getServerRequestBuilder()
        .setRequestorId(ByteString.copyFromUtf8(status(cluster, "n1").getNodeId()))
        .setReplyId(ByteString.copyFromUtf8(follower.getNodeId()))
        .getRaftGroupIdBuilder()
        .setId(RaftGroupId.valueOf(UUID.fromString(view.getGroupId())).toByteString());
    notice
        .getNotificationBuilder()
        .getFirstAvailableTermIndexBuilder()
        .setTerm(view.getTerm())
        .setIndex(view.getCommitIndex());
    var configuration =
        notice
            .getLastRaftConfigurationLogEntryProtoBuilder()
            .setTerm(view.getTerm())
            .setIndex(view.getCommitIndex())
            .getConfigurationEntryBuilder();
    for (var voter : view.getNodesList()) {
      configuration
          .addPeersBuilder()
          .setId(ByteString.copyFromUtf8(voter.getNodeId()))
          .setAddress(voter.getRaft())
          .setClientAddress(voter.getAddress())
          .setStartupRole(RaftPeerRole.FOLLOWER);
    }
    return notice.build();
  }

  private static InstallSnapshotReplyProto send(
      InstallSnapshotRequestProto notice, NodeStatus follower) {
    var channel = NettyChannelBuilder.forTarget(follower.getRaft()).usePlaintext().build();
    try {
      return ClientCalls.blockingUnaryCall(
          channel,
          RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(),
          CallOptions.DEFAULT,
          notice);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void entriesThatAFullSyncDiscardedAreNotReplicated() {
    var cluster = create(async(5));
    var acknowledged = fullSyncOverLongerLog(cluster, List.of("n2", "n3", "n4"), () -> {});
    transferLeadership(cluster, "n1");

    // The log of n5 ends where the discarded entries began.
    cluster.start("n5");

    awaitCaughtUp(cluster, FIVE);
    for (var name : FIVE) {
      assertEquals(acknowledged, keys(cluster, name), "the keys on " + name);
    }
  }

  @Test
  void aConfigurationThatAFullSyncDiscardedDoesNotReturnAfterARestart() {
    var cluster = create(async(3));
    var _ =
        fullSyncOverLongerLog(
            cluster,
            others(cluster),
            () -> {
              var admin = cluster.node("n1").client().admin().withTimeout(SHORT_TIMEOUT);
              assertThrows(QuorateException.class, () -> admin.forceRemoveNode("n3"));
              await().until(() -> voters(cluster, "n1"), voters -> voters.size() == 2);
            });

    assertVotersAfterFullSyncAndRestart(cluster, THREE);
  }

  /**
   * Starts the cluster, and makes n1 install a snapshot whose index is in the middle of its
   * uncommitted entries. Returns the committed keys.
   *
   * @param majority the nodes that continue without n1; the remaining ones stay stopped
   * @param append an action that appends further uncommitted entries on n1, below that index
   */
  private static List<String> fullSyncOverLongerLog(
      Cluster cluster, List<String> majority, Runnable append) {
    cluster.set("raft.log_retention_bytes", "8MiB");
    startWithLeader(cluster, "n1");
    long lastIndex = 0;
    var client = cluster.node("n1").client();
    stopFollowers(cluster, client.kv());
    for (var i = 0; i < 100; i++) {
      lastIndex = client.kv().put("discarded/" + i, "1").write().token().index();
      if (i == 10) {
        append.run();
      }
    }
    cluster.stop("n1");
    start(cluster, majority);
    var acknowledged = writeUntilPurged(cluster, majority);
    cluster.start("n1");
    awaitCaughtUp(cluster, THREE);
    var synced = status(cluster, "n1");
    assertTrue(synced.getFullSyncs() > 0, "n1 should have done a full sync");
    assertTrue(synced.getAppliedIndex() < lastIndex, "the old log should end after the snapshot");
    return acknowledged;
  }

  private static ClusterBuilder consensus(int voters) {
    return Cluster.named("returning-voter").inProcess().nodes(voters);
  }

  private static ClusterBuilder async(int voters) {
    return consensus(voters)
        .set("replication.mode", "async")
        .set("replication.auto_failover", "true");
  }

  private Cluster create(ClusterBuilder builder) {
    var cluster = clusters.create(builder);
    // With these timeouts, n1 starts no election, and as the leader it keeps appending entries
    // after its followers have stopped.
    cluster.node("n1").set("raft.election_timeout_min", "60s");
    cluster.node("n1").set("raft.election_timeout_max", "120s");
    return cluster;
  }

  private static void startWithLeader(Cluster cluster, String leader) {
    var names = cluster.nodes().stream().map(ClusterNode::name).toList();
    start(cluster, names);
    transferLeadership(cluster, leader);
    awaitCaughtUp(cluster, names);
  }

  private static void start(Cluster cluster, List<String> names) {
    cluster.start(names.toArray(String[]::new));
  }

  private static void transferLeadership(Cluster cluster, String name) {
    var client = cluster.node(name).client();
    await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .untilAsserted(() -> client.admin().transferLeadership(name, TIMEOUT));
    await().until(() -> status(cluster, name).getLeaderReady());
  }

  /**
   * Starts the cluster, and leaves n1 stopped with an entry that conflicts with the others' logs.
   */
  private static void stopLeaderWithUncommittedWrite(Cluster cluster) {
    startWithLeader(cluster, "n1");
    var client = cluster.node("n1").client();
    stopFollowers(cluster, client.kv());
    assertPutStaysUncommitted(client.kv());
    cluster.stop("n1");
    start(cluster, others(cluster));
  }

  private static void stopFollowers(Cluster cluster, Kv kv) {
    openSession(kv);
    cluster.stop(others(cluster).toArray(String[]::new));
  }

  /** Makes a client's first write, which needs a majority to open its session. */
  private static void openSession(Kv kv) {
    kv.withWriteConcern(WriteConcern.MAJORITY).delete("absent");
  }

  private static void assertPutStaysUncommitted(Kv kv) {
    var majority = kv.withWriteConcern(WriteConcern.MAJORITY).withTimeout(SHORT_TIMEOUT);
    var failure =
        assertThrows(
            QuorateException.class,
            () -> majority.put("uncommitted", "1"),
            "a minority of the voters acknowledged a write");
    assertEquals(Outcome.UNKNOWN, failure.outcome(), failure::toString);
  }

  private static void assertTwoOfFiveAcknowledgeNothing(Cluster cluster) {
    transferLeadership(cluster, "n1");
    var client = cluster.node("n1").client();
    openSession(client.kv());
    cluster.stop("n3", "n4", "n5");
    cluster.checkSafetyOnly();
    assertPutStaysUncommitted(client.kv());
  }

  private static void growToFive(Cluster cluster) {
    var added = List.of("n4", "n5");
    added.forEach(cluster::addNode);
    start(cluster, added);
    added.forEach(name -> awaitPromoted(cluster, name));
  }

  private static void awaitPromoted(Cluster cluster, String name) {
    await().until(() -> status(cluster, name).getVoter());
    // A voter is listed from the joint configuration on. This call waits for the final one.
    cluster.node("n2").client().admin().promoteNode(name);
  }

  /**
   * Writes more than 8 MiB in few entries, and waits until the given nodes have purged all earlier
   * entries. Returns the keys in order.
   */
  private static List<String> writeUntilPurged(Cluster cluster, List<String> purging) {
    var before = status(cluster, "n2").getCommitIndex();
    var keys = IntStream.range(0, 16).mapToObj(i -> "acknowledged/" + i).sorted().toList();
    var kv = cluster.node("n2").client().kv().withWriteConcern(WriteConcern.MAJORITY);
    keys.forEach(key -> kv.put(key, new byte[900_000]));
    for (var name : purging) {
      await().until(() -> status(cluster, name).getLogStartIndex(), start -> start > before + 1);
    }
    return keys;
  }

  /** Commits an entry, and waits until the given nodes have applied it. */
  private static void awaitCaughtUp(Cluster cluster, List<String> names) {
    var index = cluster.node("n2").client().kv().delete("absent").write().token().index();
    for (var name : names) {
      await().until(() -> status(cluster, name).getAppliedIndex(), applied -> applied >= index);
    }
  }

  /**
   * Asserts that each of the given nodes lists exactly these nodes as voters once it is caught up.
   */
  private static void assertVoters(Cluster cluster, List<String> names) {
    awaitCaughtUp(cluster, names);
    var expected = names.stream().map(name -> nameAndId(status(cluster, name))).toList();
    for (var name : names) {
      assertEquals(expected, voters(cluster, name), "the voters that " + name + " lists");
    }
  }

  private static void assertVotersAfterFullSyncAndRestart(Cluster cluster, List<String> names) {
    await().until(() -> status(cluster, "n1").getFullSyncs() > 0);
    assertAll(
        () -> assertVoters(cluster, names),
        () -> {
          cluster.stop("n1");
          cluster.start("n1");
          assertAll("after a restart", () -> assertVoters(cluster, names));
        });
  }

  private static List<String> voters(Cluster cluster, String name) {
    return clusterStatus(cluster, name).getNodesList().stream()
        .filter(NodeStatus::getVoter)
        .map(ReturningVoterIT::nameAndId)
        .sorted()
        .toList();
  }

  private static String nameAndId(NodeStatus node) {
    return node.getId() + "=" + node.getNodeId();
  }

  /** Returns the status of the cluster as one node sees it; a client could ask any node. */
  private static ClusterStatus clusterStatus(Cluster cluster, String name) {
    return ClusterGrpc.newBlockingStub(cluster.node(name).direct().channel())
        .status(StatusRequest.getDefaultInstance());
  }

  private static NodeStatus status(Cluster cluster, String name) {
    return cluster.node(name).server().status();
  }

  /** Returns the result of a linearizable scan on one node. */
  private static List<String> keys(Cluster cluster, String name) {
    var request = ReadRequest.newBuilder();
    request.getOptionsBuilder().setConsistency(Consistency.LINEARIZABLE);
    request.getScanBuilder().setKeysOnly(true);
    var reply = KvGrpc.newBlockingStub(cluster.node(name).direct().channel()).read(request.build());
    return reply.getScan().getKvsList().stream().map(kv -> kv.getKey().toStringUtf8()).toList();
  }

  /** Returns the names of all nodes except n1. */
  private static List<String> others(Cluster cluster) {
    return cluster.nodes().stream()
        .map(ClusterNode::name)
        .filter(name -> !name.equals("n1"))
        .toList();
  }
}
