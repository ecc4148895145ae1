package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.addPrimary;
import static io.quorate.e2e.replication.Replicas.addReplica;
import static io.quorate.e2e.replication.Replicas.startPrimaryAnd;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.chaos.network.Connection;
import io.quorate.chaos.network.Link;
import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DataLoss;
import io.quorate.client.Document;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicationMode;
import io.quorate.client.RolledBackKey;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests promoting a replica to primary, both as a planned switchover and after a failure. */
@Timeout(60)
class PromotionProtocolIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster = clusters.create(Cluster.named("promotion").inProcess().nodes(0));
  private final ClusterNode n1 = addPrimary(cluster);
  private final ClusterNode n2 = addReplica(cluster, "n2", n1);
  private final ClusterNode n3 = addReplica(cluster, "n3", n1);

  /** Starts the primary and the named replicas, and waits until all have stored a write. */
  private void start(String mode, String... replicas) {
    n1.set("replication.mode", mode);
    startPrimaryAnd(cluster, replicas);
    n1.client().kv().withWriteConcern(WriteConcern.parse("all")).put("begin", "1");
  }

  private static PromotionResult promote(ClusterNode node) {
    return node.client().replication().promote(node.name());
  }

  private static boolean isLeader(ClusterNode node) {
    return node.status().raft().leaderReady();
  }

  private static void assertHasKeys(Kv kv, int count) {
    for (var i = 0; i < count; i++) {
      assertEquals("v" + i, kv.get("key/" + i).valueString().orElse("nothing"), "key/" + i);
    }
  }

  @Test
  void nodesStopPromptlyAfterPromotions() {
    cluster.set("election.transfer_timeout", "1s");
    start("semi-sync", "n2", "n3");
    for (var next : List.of(n2, n1, n2)) {
      assertTrue(promote(next).done());
    }
    n1.client().replication().setAutoFailover(true);
    for (var node : cluster.nodes()) {
      var startNanos = System.nanoTime();
      node.terminate();
      var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(elapsed.compareTo(Duration.ofMillis(2500)) < 0, elapsed::toString);
    }
  }

  @Test
  void aDrainedReplicaIsPromotedOnlyAsTheLastResort() {
    start("async", "n2", "n3");
    var admin = n2.client().admin();
    var replication = n2.client().replication();
    var _ = admin.drainNode("n3");
    assertEquals("n2", replication.planPromotion().to());
    var _ = admin.undrainNode("n3");
    var _ = admin.drainNode("n2");
    assertEquals("n3", replication.planPromotion().to());
    var refused = assertThrows(UnsafeOperationException.class, () -> promote(n2));
    assertTrue(String.valueOf(refused.getMessage()).contains("drained"), refused::toString);

    cluster.stop("n3", "n1");
    assertEquals("n2", replication.planPromotion().to());
    cluster.checkSafetyOnly();
  }

  @Test
  void aPrimaryWhoseEntriesReachNoReplicaIsReplaced() {
    start("semi-sync", "n2", "n3");
    List.of(n2, n3).forEach(replica -> link(n1, replica).block(Connection.ENTRIES));
    assertThrows(
        RuntimeException.class, () -> n1.direct().put("tail", "1", Duration.ofMillis(300)));

    var promotion = n1.client().replication().withTimeout(Cluster.TIMEOUT).promote();
    assertFalse(promotion.dataLossPossible());
    var kv = cluster.node(promotion.to()).client().kv();
    kv.withWriteConcern(WriteConcern.parse("all:applied")).put("after", "1");
    assertTrue(kv.get("begin").value().isPresent());
    assertTrue(kv.get("tail").value().isEmpty());
    cluster.network().heal();
  }

  @Test
  void aPrimaryThatReachesNoGrpcPortLeavesThePromotionToAReplica() {
    start("semi-sync", "n2", "n3");
    List.of(n2, n3).forEach(replica -> link(n1, replica).block(Connection.PEER));
    try (var client = QuorateClient.builder().endpoints(n1.address(), n2.address()).build()) {
      var promotion = client.replication().withTimeout(Cluster.TIMEOUT).promote();
      assertFalse(promotion.dataLossPossible());
      var kv = cluster.node(promotion.to()).client().kv();
      kv.put("after", "1");
      assertTrue(kv.get("begin").value().isPresent());
    } finally {
      cluster.network().heal();
    }
  }

  @Test
  void aPromotionWithoutRunningReplicasFailsWithThePrimarysReason() {
    start("async", "n2");
    cluster.stop("n2");
    try (var client = QuorateClient.builder().endpoints(n1.address(), n2.address()).build()) {
      var failure = assertThrows(QuorateException.class, () -> client.replication().promote());
      assertTrue(String.valueOf(failure.getMessage()).contains("no replica"), failure::toString);
    }
  }

  @Test
  void aRunningPrimaryKeepsTheAcknowledgedWritesThatReachNoReplica() {
    start("async", "n2");
    link(n1, n2).block(Connection.ENTRIES);
    n1.client().kv().put("key/0", "v0");

    var replication = n1.client().replication().withTimeout(Duration.ofSeconds(4));
    var refused =
        assertThrows(UnsafeOperationException.class, () -> replication.promote(DataLoss.ACCEPT));
    assertTrue(String.valueOf(refused.getMessage()).contains("stop n1"), refused::toString);
    assertEquals(1, n1.client().admin().status().epoch());
    cluster.network().heal();
    assertTrue(promote(n2).done());
    assertHasKeys(n2.client().kv(), 1);
  }

  private Link link(ClusterNode from, ClusterNode to) {
    return cluster.network().link(from.name(), to.name());
  }

  @Test
  void aStalledReplicaIsNotPromoted() {
    cluster.allowErrors(NodeFaults.BLOCKED_THREAD_ERRORS);
    n2.set("health.stuck_timeout", "1h").set("disk.stall_timeout", "1s");
    start("semi-sync", "n2", "n3");
    n2.faults().block(NodeThread.APPLY);
    n1.client().kv().put("key/0", "v0");
    var _ = n2.awaitState(NodeStatus.State.STALLED);

    var replication = n1.client().replication().withTimeout(Cluster.TIMEOUT);
    assertThrows(UnsafeOperationException.class, () -> replication.planPromotion("n2"));
    assertEquals("n3", replication.promote().to());
    assertHasKeys(n3.client().kv(), 1);
    n2.faults().end();
  }

  @Test
  void aReplicaWithFaultyLinksIsNotReliedOn() {
    start("semi-sync", "n2", "n3");
    List.of(n1, n3).forEach(other -> link(n2, other).dropLargePackets());
    var replication = n1.client().replication();
    await()
        .untilAsserted(() ->
            assertThrows(UnsafeOperationException.class, () -> replication.planPromotion("n2")));
    assertEquals("n3", replication.planPromotion().to());
    assertFalse(n1.client().admin().okToStop("n3").ok());
    assertTrue(n1.client().admin().okToStop("n2").ok());
    cluster.network().heal();
  }

  @Test
  void aNodeWithAHangingDiskLeavesThePromotionToAnother() {
    n1.set("disk.stall_timeout", "500ms");
    start("semi-sync", "n2", "n3");
    try (var client = QuorateClient.builder().endpoints(n1.address(), n2.address()).build()) {
      n1.faults().slowDisk(Duration.ofHours(1));
      var _ = n1.awaitState(NodeStatus.State.DISK_STALLED);
      assertTrue(client.replication().withTimeout(Cluster.TIMEOUT).promote("n2").done());
      assertFalse(n1.log().contains("is starting epoch"), "n1 has coordinated the promotion");
      client.kv().put("after", "1");
    } finally {
      n1.faults().end();
    }
  }

  @Test
  void switchoverLosesNoWritesAndClientsContinue() throws Exception {
    start("semi-sync", "n2", "n3");
    var written = new ArrayList<Integer>();
    var stop = new AtomicBoolean();
    var client = cluster.client();
    var writer =
        CompletableFuture.runAsync(() -> {
          for (var i = 0; !stop.get(); i++) {
            client.kv().put("key/" + i, "v" + i);
            written.add(i);
          }
        });
    await().until(() -> written.size() > 50);
    var plan = n2.client().replication().planPromotion("n2");
    assertEquals(
        "n2 will replace n1 as the primary. No acknowledged writes will be lost", plan.message());
    var promotion = promote(n2);
    assertTrue(promotion.done(), promotion::toString);
    assertEquals("n2", promotion.to());
    assertEquals(2, promotion.epoch());
    System.out.println(promotion.message());
    var before = written.size();
    await().until(() -> written.size() > before + 50);
    stop.set(true);
    writer.join();
    assertHasKeys(client.kv(), written.size());
    await().until(() -> n2.client().replication().status().connectedReplicas() == 2);
    assertTrue(isLeader(n2));
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("end", "1");
    // Check that a second switchover, back to the original primary, also keeps all keys.
    var back = n2.client().replication().promote("n1");
    assertEquals(3, back.epoch());
    System.out.println(back.message());
    assertHasKeys(client.kv(), written.size());
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("end", "2");
  }

  @Test
  void deadPrimaryIsReplacedAndRejoinsAsAReplica() {
    start("semi-sync", "n2", "n3");
    // Restart n1 cleanly first, so that the data on its disk records that it is the primary.
    cluster.stop("n1");
    cluster.start("n1");
    IntStream.range(0, 300).forEach(i -> n2.client().kv().put("key/" + i, "v" + i));
    n1.kill();
    var promotion = n2.client().replication().promote();
    System.out.println(promotion.message());
    var primary = cluster.node(promotion.to());
    assertHasKeys(primary.client().kv(), 300);
    primary.client().kv().put("after", "1");
    cluster.start("n1");
    assertFalse(isLeader(n1));
    primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "2");
    assertEquals(Optional.of(primary.name()), n1.status().raft().leader());
    assertTrue(isLeader(primary));
  }

  @Test
  void aMemberThatMissedAPromotionDoesNotReplaceThePrimaryWhileItIsDown() {
    start("semi-sync", "n2", "n3");
    await().until(() -> n1.log().contains("write quorum of 2 among n1, n2, n3"));
    n1.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("key/0", "v0");
    n1.kill();
    assertTrue(promote(n2).done());
    n2.kill();

    n1.start();
    await().until(() -> n1.log().contains("epoch 3") || n1.log().contains("primary n2 has not"));
    assertFalse(n1.log().contains("epoch 3"), "n1 has started a promotion");

    cluster.start("n2");
    assertEquals(n2, cluster.leader());
    assertHasKeys(n1.client().kv(), 1);
  }

  @Test
  void unreplicatedWritesGoToARollbackFileWhenAnAsyncPrimaryReturns() throws IOException {
    var hookOutput = cluster.directory().resolve("led");
    n2.set("replication.on_promotion", "echo $QUORATE_NODE $QUORATE_EPOCH >" + hookOutput);
    start("async", "n2");
    n1.client()
        .collection("documents")
        .withWriteConcern(WriteConcern.parse("all"))
        .create(CollectionOptions.documents());
    cluster.stop("n2");
    var writer = QuorateClient.builder().endpoints(n1.address(), n2.address()).build();
    writer.collection("documents").insert(Document.of("alone").with("lost", true));
    writer.kv().put("alone", "lost");
    n1.kill();
    n2.start();
    var client = n2.client();
    var replication = client.replication();
    await()
        .ignoreExceptionsMatching(failure -> !(failure instanceof UnsafeOperationException))
        .untilAsserted(() -> {
          var rejection =
              assertThrows(UnsafeOperationException.class, () -> replication.promote("n2"));
          assertTrue(String.valueOf(rejection.getMessage()).contains("accept-loss"));
        });
    replication.promote("n2", DataLoss.ACCEPT);
    n2.awaitReady();
    await().until(() -> Files.exists(hookOutput) && Files.readString(hookOutput).equals("n2 2\n"));
    client.kv().put("after", "1");
    assertThrows(WriteLostException.class, () -> writer.kv().put("next", "not applied"));
    assertTrue(writer.kv().get("next").value().isEmpty());
    writer.kv().put("next", "1");
    writer.close();
    cluster.start("n1");
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "2");
    assertTrue(client.kv().get("alone").value().isEmpty());
    var lost = replication.rollbacks().getFirst();
    assertEquals(2, lost.operations(), lost::toString);
    assertEquals(1, lost.documents(), lost::toString);
    assertTrue(Files.readString(Path.of(lost.file())).contains("\"key\":\"alone\""));
    client.kv().put("alone", "newer");
    assertEquals(Optional.empty(), client.collection("documents").get("alone"));
    var conflict = (RolledBackKey) replication.replay(lost).getFirst();
    assertEquals(true, client.collection("documents").get("alone").orElseThrow().get("lost"));
    assertEquals(Optional.of(Bytes.utf8("newer")), conflict.current());
    replication.replay(conflict);
    assertEquals(Bytes.utf8("lost"), client.kv().get("alone").value().orElseThrow());
    assertTrue(replication.rollbacks().getFirst().replayed());
  }

  @Test
  void automaticFailoverElectsALeaderAndForcedRecoveryWorksWithoutAMajority() {
    start("semi-sync", "n2");
    cluster.start("n3");
    n1.client().kv().put("key/0", "v0");
    var wrongCommand =
        assertThrows(
            UnsafeOperationException.class, () -> n1.client().admin().recover(DataLoss.ACCEPT));
    assertTrue(String.valueOf(wrongCommand.getMessage()).contains("quorate failover"));
    var on = n1.client().replication().setAutoFailover(true);
    System.out.println(on.message());
    assertTrue(on.done());
    n1.client().kv().put("key/1", "v1");
    await().until(() -> n1.client().admin().status().health().failureTolerance() == 1);
    cluster.stop("n1");
    n2.client().kv().put("key/2", "v2");
    assertTrue(isLeader(n2) || isLeader(n3), "a remaining node should have been elected");
    cluster.stop("n3");
    var admin = n2.client().admin();
    // The node needs a moment to detect that the other members are down.
    var plan =
        await()
            .ignoreException(UnsafeOperationException.class)
            .until(admin::planRecovery, p -> !p.done());
    System.out.println(plan.message());
    assertThrows(UnsafeOperationException.class, () -> admin.recover(DataLoss.REJECT));
    System.out.println(admin.recover(DataLoss.ACCEPT).message());
    n2.client().kv().put("key/3", "v3");
    cluster.start("n3");
    cluster.start("n1");
    n2.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("key/4", "v4");
    assertHasKeys(n2.client().kv(), 5);
    await().until(() -> n2.client().admin().status().health().failureTolerance() == 1);
    var off = n2.client().replication().setAutoFailover(false);
    System.out.println(off.message());
    n2.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("key/5", "v5");
    assertHasKeys(n2.client().kv(), 6);
  }

  @Test
  void modeAndQuorumSurvivePrimaryFailureAndAutomaticFailover() {
    n1.set("replication.sync_quorum", 2);
    start("sync", "n2", "n3");
    await().until(() -> n1.client().admin().status().writeQuorum().orElseThrow().members() == 3);
    var client = n2.client();
    var replication = client.replication();
    cluster.stop("n1");
    // Node n2 has no replication mode or write quorum in its own configuration, so it must take
    // both from the cluster when it is promoted.
    var lowered = replication.promote("n2");
    assertTrue(lowered.message().contains("2 members instead of 3 until n1"), lowered::toString);
    assertEquals(2, n2.client().admin().status().writeQuorum().orElseThrow().members());
    cluster.start("n1");
    await().until(() -> n2.client().admin().status().writeQuorum().orElseThrow().members() == 3);
    replication.setAutoFailover(true);
    client.admin().transferLeadership("n3", Duration.ofSeconds(20));
    var off = replication.setAutoFailover(false);
    var quorum = n3.client().admin().status().writeQuorum().orElseThrow();
    assertEquals(
        List.of("n3", ReplicationMode.SYNC, 2, 3),
        List.of(off.to(), quorum.mode(), quorum.syncQuorum(), quorum.members()));
    replication.setAutoFailover(true);
    client.kv().put("all", "1");
    cluster.stop("n1");
    var shortTimeoutKv = client.kv().withTimeout(Duration.ofSeconds(1));
    assertThrows(QuorateException.class, () -> shortTimeoutKv.put("two", "1"));
    cluster.stop("n3");
    var admin = client.admin();
    await()
        .ignoreException(UnsafeOperationException.class)
        .until(() -> admin.recover(DataLoss.ACCEPT).done());
    client.kv().put("alone", "1");
  }

  @Test
  void nodeJoiningDuringAPromotionRetriesTheJoin() throws IOException {
    start("semi-sync", "n2");
    var late = addReplica(cluster, "late", n2);
    admit(late, n2);
    await().until(() -> n1.client().admin().status().writeQuorum().orElseThrow().members() == 2);
    // Write a key, because n2 learns that it is an in-sync replica only when it receives another
    // log entry.
    n1.client().kv().put("key/0", "v0");
    cluster.stop("n1");
    late.start();
    await().ignoreExceptions().until(() -> late.status().role() != NodeStatus.Role.NONE);
    assertTrue(promote(n2).done());
    late.awaitReady();
    n2.client().kv().put("after", "1");
    var written = n2.status().raft().commitIndex();
    await()
        .until(() ->
            n2.client().admin().status().nodes().stream()
                .anyMatch(
                    node -> node.name().equals("late") && node.raft().appliedIndex() >= written));
  }

  /**
   * Creates the data directory of a half-joined node: the cluster has accepted its join request,
   * but no primary has added it to the Raft group yet.
   */
  private static void admit(ClusterNode node, ClusterNode member) throws IOException {
    var json = new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    var known = json.readTree(member.data().resolve("node.json").toFile());
    var group = json.treeToValue(known.get("group"), GroupSpec.class);
    try (var data = DataDirectory.open(node.data(), known.get("cluster").asText(), node.name())) {
      data.enter(group.withLearner(new PeerAddress(data.nodeId(), node.name(), "", "", "")));
    }
  }

  @Test
  void removedReplicaCannotRejoinAfterAPromotion() {
    var n4 = addReplica(cluster, "n4", n1);
    start("semi-sync", "n2", "n3", "n4");
    // Stop n4 before it is removed, so that its data directory still lists it as a member.
    cluster.stop("n4");
    n1.client().admin().forceRemoveNode("n4");
    assertTrue(promote(n2).done());
    n2.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "1");

    var failure = n4.startExpectingFailure();
    assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
    assertEquals(
        List.of("n1", "n2", "n3"),
        n2.client().admin().status().nodes().stream().map(NodeStatus::name).sorted().toList());
  }
}
