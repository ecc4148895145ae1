package io.quorate.e2e.replication;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnavailableException;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.ReplicatedNodes;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.ServerNodes;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that all nodes have the same voters and entries after a voter, n1, returns to a cluster
 * that has changed in its absence.
 *
 * <p>A new leader appends its configuration, which would repair a wrong one. The tests therefore
 * compare the voters before they cause another election.
 */
@Timeout(120)
@Tag("integration")
class ReturningVoterTest {
  private static final List<String> THREE = List.of("n1", "n2", "n3");
  private static final List<String> FIVE = List.of("n1", "n2", "n3", "n4", "n5");
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The timeout of requests that cannot be committed. */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  @TempDir private Path tempDir;

  @Test
  void aFormerLeaderWithAnUncommittedWriteCountsAddedVoters() {
    try (var nodes = cluster("consensus", 3)) {
      stopLeaderWithUncommittedWrite(nodes);
      growToFive(nodes);

      nodes.start("n1");

      assertAll(() -> assertVoters(nodes, FIVE), () -> assertTwoOfFiveAcknowledgeNothing(nodes));
    }
  }

  @Test
  void aFormerLeaderWithAnUncommittedWriteDropsARemovedVoter() {
    try (var nodes = cluster("consensus", 4)) {
      stopLeaderWithUncommittedWrite(nodes);
      transferLeadership(nodes, "n2");
      try (var client = nodes.client("n2").build()) {
        client.admin().forceRemoveNode("n4");
      }
      nodes.stop("n4");

      nodes.start("n1");

      assertVoters(nodes, THREE);
    }
  }

  @Test
  void aFormerLeaderWithAnUncommittedWriteCountsTheReplacementOfAWipedVoter() throws IOException {
    try (var nodes = cluster("consensus", 5)) {
      stopLeaderWithUncommittedWrite(nodes);
      transferLeadership(nodes, "n2");
      wipeAndRejoin(nodes, "n5");

      nodes.start("n1");

      assertVoters(nodes, FIVE);
    }
  }

  @Test
  void aResyncOfAHaltedNodeBringsTheVoters() throws Exception {
    try (var nodes = cluster("consensus", 3)) {
      startWithLeader(nodes, "n2");
      nodes.stop("n1");
      new StateDirectory(groupDirectory(nodes).resolve("state")).markUnusable("halted by a test");
      growToFive(nodes);

      assertAll(
          () -> assertResyncBringsFiveVoters(nodes),
          () -> {
            nodes.start("n1");
            assertAll("after a restart", () -> assertVoters(nodes, FIVE));
          });
    }
  }

  @Test
  void aHaltedNodeIsResyncedFromALeaderThatJoinedAfterTheHalt() throws Exception {
    try (var nodes = cluster("consensus", 3)) {
      startWithLeader(nodes, "n2");
      nodes.stop("n1");
      new StateDirectory(groupDirectory(nodes).resolve("state")).markUnusable("halted by a test");
      growToFive(nodes);
      transferLeadership(nodes, "n4");

      assertResyncBringsFiveVoters(nodes);
    }
  }

  private static void assertResyncBringsFiveVoters(ReplicatedNodes nodes) throws Exception {
    // Unlike a server, an embedded node refuses to start while it is halted.
    var config = NodeConfig.load(null, Map.of(), nodes.settings("n1"));
    try (var halted = ServerNodes.create(config);
        var client = nodes.client("n2").build()) {
      halted.listen();
      halted.serve();
      soon().until(() -> status(nodes, "n1").getState(), "halted"::equals);
      var admin = client.admin();
      soon()
          .ignoreException(UnavailableException.class)
          .untilAsserted(() -> admin.startResync("n1"));
      soon().until(() -> admin.resyncStatus("n1"), it -> it.state() == ResyncStatus.State.DONE);
      assertVoters(nodes, FIVE);
    }
  }

  @Test
  void aFullSyncAfterTheLossOfTheStateBringsTheVoters() throws IOException {
    try (var nodes = cluster("consensus", 3)) {
      nodes.set("n1", "raft.log_retention_bytes", "8MiB");
      startWithLeader(nodes, "n2");
      writeUntilPurged(nodes, List.of("n1"));
      nodes.stop("n1");
      growToFive(nodes);
      DurableFiles.deleteTree(groupDirectory(nodes).resolve("state"));

      nodes.start("n1");

      assertVotersAfterFullSyncAndRestart(nodes, FIVE);
    }
  }

  @Test
  void aFullSyncBringsTheVotersEvenIfTheConfigurationFileIsUnwritable() throws IOException {
    try (var nodes = cluster("consensus", 3)) {
      nodes.set("raft.log_retention_bytes", "8MiB");
      startWithLeader(nodes, "n2");
      nodes.stop("n1");
      growToFive(nodes);
      writeUntilPurged(nodes, others(nodes));
      var obstacle = groupDirectory(nodes).resolve("current/raft-meta.conf.new");
      Files.createDirectory(obstacle);

      nodes.start("n1");
      Files.deleteIfExists(obstacle);

      assertVotersAfterFullSyncAndRestart(nodes, FIVE);
    }
  }

  @Test
  void aSnapshotNoticeFromADeposedLeaderChangesNoVoters() {
    try (var nodes = cluster("consensus", 3)) {
      startWithLeader(nodes, "n1");
      var follower = status(nodes, "n3");
      var delayed = snapshotNotice(nodes, follower);
      transferLeadership(nodes, "n2");
      growToFive(nodes);
      assertVoters(nodes, FIVE);

      assertEquals(InstallSnapshotResult.NOT_LEADER, send(delayed, follower).getResult());

      assertVoters(nodes, FIVE);
    }
  }

  /** Returns the request with which the leader, n1, would now tell a follower to do a full sync. */
  private static InstallSnapshotRequestProto snapshotNotice(
      ReplicatedNodes nodes, NodeStatus follower) {
    var cluster = clusterStatus(nodes, "n1");
    var notice = InstallSnapshotRequestProto.newBuilder().setLeaderTerm(cluster.getTerm());
    notice
        .getServerRequestBuilder()
        .setRequestorId(ByteString.copyFromUtf8(status(nodes, "n1").getNodeId()))
        .setReplyId(ByteString.copyFromUtf8(follower.getNodeId()))
        .getRaftGroupIdBuilder()
        .setId(RaftGroupId.valueOf(UUID.fromString(cluster.getGroupId())).toByteString());
    notice
        .getNotificationBuilder()
        .getFirstAvailableTermIndexBuilder()
        .setTerm(cluster.getTerm())
        .setIndex(cluster.getCommitIndex());
    var configuration =
        notice
            .getLastRaftConfigurationLogEntryProtoBuilder()
            .setTerm(cluster.getTerm())
            .setIndex(cluster.getCommitIndex())
            .getConfigurationEntryBuilder();
    for (var voter : cluster.getNodesList()) {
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
    try (var nodes = cluster("async", 5)) {
      var acknowledged = fullSyncOverLongerLog(nodes, List.of("n2", "n3", "n4"), () -> {});
      transferLeadership(nodes, "n1");

      // The log of n5 ends where the discarded entries began.
      nodes.start("n5");

      awaitCaughtUp(nodes, FIVE);
      for (var name : FIVE) {
        assertEquals(acknowledged, keys(nodes, name), "the keys on " + name);
      }
    }
  }

  @Test
  void aConfigurationThatAFullSyncDiscardedDoesNotReturnAfterARestart() {
    try (var nodes = cluster("async", 3);
        var client = nodes.client("n1").timeout(SHORT_TIMEOUT).build()) {
      var _ =
          fullSyncOverLongerLog(
              nodes,
              others(nodes),
              () -> {
                assertThrows(QuorateException.class, () -> client.admin().forceRemoveNode("n3"));
                soon().until(() -> voters(nodes, "n1"), voters -> voters.size() == 2);
              });

      assertVotersAfterFullSyncAndRestart(nodes, THREE);
    }
  }

  /**
   * Starts the cluster, and makes n1 install a snapshot whose index is in the middle of its
   * uncommitted entries. Returns the committed keys.
   *
   * @param majority the nodes that continue without n1; the remaining ones stay stopped
   * @param append an action that appends further uncommitted entries on n1, below that index
   */
  private static List<String> fullSyncOverLongerLog(
      ReplicatedNodes nodes, List<String> majority, Runnable append) {
    nodes.set("raft.log_retention_bytes", "8MiB");
    startWithLeader(nodes, "n1");
    long lastIndex = 0;
    try (var client = nodes.client("n1").build()) {
      stopFollowers(nodes, client.kv());
      for (var i = 0; i < 100; i++) {
        lastIndex = client.kv().put("discarded/" + i, "1").write().token().index();
        if (i == 10) {
          append.run();
        }
      }
      nodes.stop("n1");
    }
    nodes.start(majority);
    var acknowledged = writeUntilPurged(nodes, majority);
    nodes.start("n1");
    awaitCaughtUp(nodes, THREE);
    var synced = status(nodes, "n1");
    assertTrue(synced.getFullSyncs() > 0, "n1 should have done a full sync");
    assertTrue(synced.getAppliedIndex() < lastIndex, "the old log should end after the snapshot");
    return acknowledged;
  }

  private ReplicatedNodes cluster(String mode, int voters) {
    var nodes = ReplicatedNodes.voters(tempDir, mode, voters);
    nodes.set("disk.ballast_bytes", "0");
    nodes.set("election.transfer_timeout", "100ms");
    // With these timeouts, n1 starts no election, and as the leader it keeps appending entries
    // after its followers have stopped.
    nodes.set("n1", "raft.election_timeout_min", "60s");
    nodes.set("n1", "raft.election_timeout_max", "120s");
    return nodes;
  }

  private static void startWithLeader(ReplicatedNodes nodes, String leader) {
    nodes.start(nodes.names());
    transferLeadership(nodes, leader);
    awaitCaughtUp(nodes, nodes.names());
  }

  private static void transferLeadership(ReplicatedNodes nodes, String name) {
    try (var client = nodes.client(name).build()) {
      soon()
          .ignoreExceptionsInstanceOf(QuorateException.class)
          .untilAsserted(() -> client.admin().transferLeadership(name, TIMEOUT));
    }
    soon().until(() -> status(nodes, name).getLeaderReady());
  }

  /**
   * Starts the cluster, and leaves n1 stopped with an entry that conflicts with the others' logs.
   */
  private static void stopLeaderWithUncommittedWrite(ReplicatedNodes nodes) {
    startWithLeader(nodes, "n1");
    try (var client = nodes.client("n1").build()) {
      stopFollowers(nodes, client.kv());
      assertPutStaysUncommitted(client.kv());
      nodes.stop("n1");
    }
    nodes.start(others(nodes));
  }

  private static void stopFollowers(ReplicatedNodes nodes, Kv kv) {
    openSession(kv);
    others(nodes).parallelStream().forEach(nodes::stop);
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

  private static void assertTwoOfFiveAcknowledgeNothing(ReplicatedNodes nodes) {
    transferLeadership(nodes, "n1");
    try (var client = nodes.client("n1").build()) {
      openSession(client.kv());
      List.of("n3", "n4", "n5").parallelStream().forEach(nodes::stop);
      assertPutStaysUncommitted(client.kv());
    }
  }

  private static void growToFive(ReplicatedNodes nodes) {
    var added = List.of("n4", "n5");
    added.forEach(nodes::add);
    nodes.start(added);
    added.forEach(name -> awaitPromoted(nodes, name));
  }

  private void wipeAndRejoin(ReplicatedNodes nodes, String name) throws IOException {
    nodes.stop(name);
    DurableFiles.deleteTree(tempDir.resolve(name));
    nodes.start(name);
    awaitPromoted(nodes, name);
  }

  private static void awaitPromoted(ReplicatedNodes nodes, String name) {
    soon().until(() -> status(nodes, name).getVoter());
    // A voter is listed from the joint configuration on. This call waits for the final one.
    try (var client = nodes.client("n2").build()) {
      client.admin().promoteNode(name);
    }
  }

  /**
   * Writes more than 8 MiB in few entries, and waits until the given nodes have purged all earlier
   * entries. Returns the keys in order.
   */
  private static List<String> writeUntilPurged(ReplicatedNodes nodes, List<String> purging) {
    var before = status(nodes, "n2").getCommitIndex();
    var keys = IntStream.range(0, 16).mapToObj(i -> "acknowledged/" + i).sorted().toList();
    try (var client = nodes.client("n2").build()) {
      var kv = client.kv().withWriteConcern(WriteConcern.MAJORITY);
      keys.forEach(key -> kv.put(key, new byte[900_000]));
    }
    for (var name : purging) {
      soon().until(() -> status(nodes, name).getLogStartIndex(), start -> start > before + 1);
    }
    return keys;
  }

  /** Commits an entry, and waits until the given nodes have applied it. */
  private static void awaitCaughtUp(ReplicatedNodes nodes, List<String> names) {
    try (var client = nodes.client("n2").build()) {
      var index = client.kv().delete("absent").write().token().index();
      for (var name : names) {
        soon().until(() -> status(nodes, name).getAppliedIndex(), applied -> applied >= index);
      }
    }
  }

  /**
   * Asserts that each of the given nodes lists exactly these nodes as voters once it is caught up.
   */
  private static void assertVoters(ReplicatedNodes nodes, List<String> names) {
    awaitCaughtUp(nodes, names);
    var expected = names.stream().map(name -> nameAndId(status(nodes, name))).toList();
    for (var name : names) {
      assertEquals(expected, voters(nodes, name), "the voters that " + name + " lists");
    }
  }

  private static void assertVotersAfterFullSyncAndRestart(
      ReplicatedNodes nodes, List<String> names) {
    soon().until(() -> status(nodes, "n1").getFullSyncs() > 0);
    assertAll(
        () -> assertVoters(nodes, names),
        () -> {
          nodes.stop("n1");
          nodes.start("n1");
          assertAll("after a restart", () -> assertVoters(nodes, names));
        });
  }

  private static List<String> voters(ReplicatedNodes nodes, String name) {
    return clusterStatus(nodes, name).getNodesList().stream()
        .filter(NodeStatus::getVoter)
        .map(ReturningVoterTest::nameAndId)
        .sorted()
        .toList();
  }

  private static String nameAndId(NodeStatus node) {
    return node.getId() + "=" + node.getNodeId();
  }

  /** Returns the status of the cluster as one node sees it; a client could ask any node. */
  private static ClusterStatus clusterStatus(ReplicatedNodes nodes, String name) {
    try (var channels = new NodeChannels()) {
      return ClusterGrpc.newBlockingStub(channels.to(nodes.address(name)))
          .status(StatusRequest.getDefaultInstance());
    }
  }

  private static NodeStatus status(ReplicatedNodes nodes, String name) {
    try (var channels = new NodeChannels()) {
      return ClusterGrpc.newBlockingStub(channels.to(nodes.address(name)))
          .localStatus(StatusRequest.getDefaultInstance());
    }
  }

  /** Returns the result of a linearizable scan on one node. */
  private static List<String> keys(ReplicatedNodes nodes, String name) {
    var request = ReadRequest.newBuilder();
    request.getOptionsBuilder().setConsistency(Consistency.LINEARIZABLE);
    request.getScanBuilder().setKeysOnly(true);
    try (var channels = new NodeChannels()) {
      var reply = KvGrpc.newBlockingStub(channels.to(nodes.address(name))).read(request.build());
      return reply.getScan().getKvsList().stream().map(kv -> kv.getKey().toStringUtf8()).toList();
    }
  }

  /** Returns the names of all nodes except n1. */
  private static List<String> others(ReplicatedNodes nodes) {
    return nodes.names().stream().filter(name -> !name.equals("n1")).toList();
  }

  /** Returns the directory with the log and the state of n1. */
  private Path groupDirectory(ReplicatedNodes nodes) {
    return tempDir.resolve("n1/groups").resolve(clusterStatus(nodes, "n2").getGroupId());
  }
}
