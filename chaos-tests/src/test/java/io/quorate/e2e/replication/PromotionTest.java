package io.quorate.e2e.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DataLoss;
import io.quorate.client.Document;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicationMode;
import io.quorate.client.RolledBackKey;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.store.DurableFiles;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests promoting a replica to primary, both as a planned switchover and after a failure. */
@Timeout(60)
@Tag("integration")
class PromotionTest {
  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path tempDir;

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    var node = invariants.start(builder.name(name).set("preset", "lan"), tempDir.resolve(name));
    nodes.add(node);
    return node;
  }

  private EmbeddedNode primary(String mode) {
    return start("n1", Quorate.embedded().primary().set("replication.mode", mode));
  }

  private EmbeddedNode replica(String name, EmbeddedNode primary) {
    return start(name, Quorate.embedded().replicaOf(primary.address()));
  }

  /**
   * Waits until {@code count} replicas are connected and have stored a write. The primary does not
   * enforce the replication mode's write quorum until its first replica has joined.
   */
  private void awaitReplicas(int count) {
    var client = nodes.getFirst().client();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> client.replication().status().connectedReplicas() == count);
    client.kv().withWriteConcern(WriteConcern.parse("all")).put("begin", "1");
  }

  private QuorateClient clientOfAll() {
    return QuorateClient.builder()
        .endpoints(nodes.stream().map(EmbeddedNode::address).toArray(String[]::new))
        .build();
  }

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(EmbeddedNode::close);
  }

  private static void assertHasKeys(Kv kv, int count) {
    for (var i = 0; i < count; i++) {
      assertEquals("v" + i, kv.get("key/" + i).valueString().orElse("nothing"), "key/" + i);
    }
  }

  @Test
  void nodesStopPromptlyAfterPromotions() {
    var n1 = primary("semi-sync");
    var n2 = replica("n2", n1);
    replica("n3", n1);
    awaitReplicas(2);
    for (var next : List.of(n2, n1, n2)) {
      assertTrue(next.promoteToPrimary().done());
    }
    n1.client().replication().setAutoFailover(true);
    for (var node : nodes) {
      var startNanos = System.nanoTime();
      node.close();
      var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(elapsed.compareTo(Duration.ofMillis(2500)) < 0, elapsed::toString);
    }
  }

  @Test
  void aDrainedReplicaIsPromotedOnlyAsTheLastResort() {
    var n1 = primary("async");
    var n2 = replica("n2", n1);
    var n3 = replica("n3", n1);
    awaitReplicas(2);
    var admin = n2.client().admin();
    var replication = n2.client().replication();
    var _ = admin.drainNode("n3");
    assertEquals("n2", replication.planPromotion().to());
    var _ = admin.undrainNode("n3");
    var _ = admin.drainNode("n2");
    assertEquals("n3", replication.planPromotion().to());
    var refused = assertThrows(UnsafeOperationException.class, n2::promoteToPrimary);
    assertTrue(String.valueOf(refused.getMessage()).contains("drained"), refused::toString);

    n3.close();
    n1.close();
    assertEquals("n2", replication.planPromotion().to());
  }

  @Test
  void switchoverLosesNoWritesAndClientsContinue() throws Exception {
    var n1 = primary("semi-sync");
    var n2 = replica("n2", n1);
    replica("n3", n1);
    awaitReplicas(2);
    var written = new ArrayList<Integer>();
    var stop = new AtomicBoolean();
    try (var client = clientOfAll()) {
      var writer =
          CompletableFuture.runAsync(
              () -> {
                for (var i = 0; !stop.get(); i++) {
                  client.kv().put("key/" + i, "v" + i);
                  written.add(i);
                }
              });
      await().until(() -> written.size() > 50);
      var plan = n2.client().replication().planPromotion("n2");
      assertEquals(
          "n2 will replace n1 as the primary. No acknowledged writes will be lost", plan.message());
      var promotion = n2.promoteToPrimary();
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
      assertTrue(n2.isLeader());
      client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("end", "1");
      // Check that a second switchover, back to the original primary, also keeps all keys.
      var back = n2.demoteToReplica("n1");
      assertEquals(3, back.epoch());
      System.out.println(back.message());
      assertHasKeys(client.kv(), written.size());
      client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("end", "2");
    }
  }

  @Test
  void deadPrimaryIsReplacedAndRejoinsAsAReplica() throws IOException {
    var first = primary("semi-sync");
    var n2 = replica("n2", first);
    replica("n3", first);
    awaitReplicas(2);
    // Restart n1 cleanly first, so that the data on its disk records that it is the primary.
    first.close();
    nodes.remove(first);
    var n1 = start("n1", Quorate.embedded().primary());
    IntStream.range(0, 300).forEach(i -> n2.client().kv().put("key/" + i, "v" + i));
    kill(n1);
    nodes.remove(n1);
    var promotion = n2.client().replication().promote();
    System.out.println(promotion.message());
    var primary = promotion.to().equals("n2") ? n2 : nodes.getLast();
    assertHasKeys(primary.client().kv(), 300);
    primary.client().kv().put("after", "1");
    var former = start("n1", Quorate.embedded().primary());
    assertFalse(former.isLeader());
    primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "2");
    assertEquals(Optional.of(primary.name()), former.currentLeader());
    assertTrue(primary.isLeader());
  }

  @Test
  void unreplicatedWritesGoToARollbackFileWhenAnAsyncPrimaryReturns() throws IOException {
    var port = TestPorts.allocate();
    var n1 = primary("async");
    var hookOutput = tempDir.resolve("led");
    var builder =
        Quorate.embedded()
            .replicaOf(n1.address())
            .listen("127.0.0.1", port)
            .set("replication.on_promotion", "echo $QUORATE_NODE $QUORATE_EPOCH >" + hookOutput);
    var n2 = start("n2", builder);
    awaitReplicas(1);
    n1.client()
        .collection("documents")
        .withWriteConcern(WriteConcern.parse("all"))
        .create(CollectionOptions.documents());
    n2.close();
    var writer = QuorateClient.builder().endpoints(n1.address(), "127.0.0.1:" + port).build();
    writer.collection("documents").insert(Document.of("alone").with("lost", true));
    writer.kv().put("alone", "lost");
    kill(n1);
    nodes.clear();
    // Start n2 in the background, because its startup blocks until a primary is promoted.
    var starting = CompletableFuture.supplyAsync(() -> start("n2", builder));
    try (var client = QuorateClient.builder().endpoints("127.0.0.1:" + port).build()) {
      var replication = client.replication().withTimeout(Duration.ofSeconds(30));
      await()
          .ignoreExceptionsMatching(failure -> !(failure instanceof UnsafeOperationException))
          .untilAsserted(
              () -> {
                var rejection =
                    assertThrows(UnsafeOperationException.class, () -> replication.promote("n2"));
                assertTrue(String.valueOf(rejection.getMessage()).contains("accept-loss"));
              });
      replication.promote("n2", DataLoss.ACCEPT);
      starting.join();
      await()
          .until(() -> Files.exists(hookOutput) && Files.readString(hookOutput).equals("n2 2\n"));
      client.kv().put("after", "1");
      assertThrows(WriteLostException.class, () -> writer.kv().put("next", "not applied"));
      assertTrue(writer.kv().get("next").value().isEmpty());
      writer.kv().put("next", "1");
      writer.close();
      start("n1", Quorate.embedded().primary().set("replication.mode", "async"));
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
  }

  @Test
  void automaticFailoverElectsALeaderAndForcedRecoveryWorksWithoutAMajority() {
    var n1 = primary("semi-sync");
    replica("n2", n1);
    awaitReplicas(1);
    var third =
        Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", TestPorts.allocate());
    start("n3", third);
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
    var others = new ArrayList<>(nodes.subList(1, 3));
    n1.close();
    nodes.remove(n1);
    var n2 = others.getFirst();
    n2.client().kv().put("key/2", "v2");
    assertTrue(
        others.stream().anyMatch(EmbeddedNode::isLeader),
        "a remaining node should have been elected");
    var lost = others.getLast();
    lost.close();
    nodes.remove(lost);
    var admin = n2.client().admin().withTimeout(Duration.ofSeconds(30));
    // The node needs a moment to detect that the other members are down.
    var plan =
        await()
            .ignoreException(UnsafeOperationException.class)
            .until(admin::planRecovery, p -> !p.done());
    System.out.println(plan.message());
    assertThrows(UnsafeOperationException.class, () -> admin.recover(DataLoss.REJECT));
    System.out.println(admin.recover(DataLoss.ACCEPT).message());
    n2.client().kv().put("key/3", "v3");
    start("n3", third);
    start("n1", Quorate.embedded().primary());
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
    var sync = Quorate.embedded().primary().set("replication.mode", "sync");
    var first = start("n1", sync.set("replication.sync_quorum", "2"));
    var n2 = replica("n2", first);
    var n3 = replica("n3", first);
    await().until(() -> first.clusterStatus().writeQuorum().orElseThrow().members() == 3);
    var client = n2.client();
    var replication = client.replication().withTimeout(Duration.ofSeconds(30));
    first.close();
    nodes.remove(first);
    // Node n2 has no replication mode or write quorum in its own configuration, so it must take
    // both from the cluster when it is promoted.
    var lowered = replication.promote("n2");
    assertTrue(lowered.message().contains("2 members instead of 3 until n1"), lowered::toString);
    assertEquals(2, n2.clusterStatus().writeQuorum().orElseThrow().members());
    var n1 = start("n1", sync);
    await().until(() -> n2.clusterStatus().writeQuorum().orElseThrow().members() == 3);
    replication.setAutoFailover(true);
    client.admin().transferLeadership("n3", Duration.ofSeconds(20));
    var off = replication.setAutoFailover(false);
    var quorum = n3.clusterStatus().writeQuorum().orElseThrow();
    assertEquals(
        List.of("n3", ReplicationMode.SYNC, 2, 3),
        List.of(off.to(), quorum.mode(), quorum.syncQuorum(), quorum.members()));
    replication.setAutoFailover(true);
    client.kv().put("all", "1");
    n1.close();
    nodes.remove(n1);
    var shortTimeoutKv = client.kv().withTimeout(Duration.ofSeconds(1));
    assertThrows(QuorateException.class, () -> shortTimeoutKv.put("two", "1"));
    n3.close();
    nodes.remove(n3);
    var admin = client.admin().withTimeout(Duration.ofSeconds(30));
    await()
        .ignoreException(UnsafeOperationException.class)
        .until(() -> admin.recover(DataLoss.ACCEPT).done());
    client.kv().put("alone", "1");
  }

  @Test
  void nodeJoiningDuringAPromotionRetriesTheJoin() throws IOException {
    var n1 = primary("semi-sync");
    var n2 = replica("n2", n1);
    awaitReplicas(1);
    admit("late", n2);
    await().until(() -> n1.clusterStatus().writeQuorum().orElseThrow().members() == 2);
    // Write a key, because n2 learns that it is an in-sync replica only when it receives another
    // log entry.
    n1.client().kv().put("key/0", "v0");
    n1.close();
    nodes.remove(n1);
    var port = TestPorts.allocate();
    var late = Quorate.embedded().replicaOf(n2.address()).listen("127.0.0.1", port);
    // Start the node in the background, because its startup blocks until a primary is promoted.
    var starting =
        CompletableFuture.supplyAsync(
            () -> start("late", late), Thread.ofPlatform().daemon()::start);
    try (var client = QuorateClient.builder().endpoints("127.0.0.1:" + port).build()) {
      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions()
          .until(
              () -> client.admin().localStatus("127.0.0.1:" + port).role() != NodeStatus.Role.NONE);
    }
    assertTrue(n2.promoteToPrimary().done());
    starting.join();
    awaitCaughtUp("late", n2);
  }

  /**
   * Creates the data directory of a half-joined node: the cluster has accepted its join request,
   * but no primary has added it to the Raft group yet.
   */
  private void admit(String name, EmbeddedNode member) throws IOException {
    var json = new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    var known = json.readTree(tempDir.resolve(member.name()).resolve("node.json").toFile());
    var group = json.treeToValue(known.get("group"), GroupSpec.class);
    try (var data =
        DataDirectory.open(tempDir.resolve(name), known.get("cluster").asText(), name)) {
      data.enter(group.withLearner(new PeerAddress(data.nodeId(), name, "", "", "")));
    }
  }

  private static void awaitCaughtUp(String name, EmbeddedNode primary) {
    primary.client().kv().put("after", "1");
    var written = primary.clusterStatus().commitIndex();
    await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () ->
                primary.clusterStatus().nodes().stream()
                    .anyMatch(
                        node -> node.name().equals(name) && node.raft().appliedIndex() >= written));
  }

  /** Stops the node and makes its data directory look as if the process had crashed. */
  private void kill(EmbeddedNode node) throws IOException {
    var data = tempDir.resolve(node.name());
    var killed = tempDir.resolve("killed");
    try (var files = Files.walk(data)) {
      for (var file : files.toList()) {
        Files.copy(file, killed.resolve(data.relativize(file).toString()));
      }
    }
    node.close();
    DurableFiles.deleteTree(data);
    Files.move(killed, data);
  }

  @Test
  void removedReplicaCannotRejoinAfterAPromotion() {
    var n1 = primary("semi-sync");
    var n2 = replica("n2", n1);
    replica("n3", n1);
    var fourth =
        Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", TestPorts.allocate());
    var removed = start("n4", fourth);
    awaitReplicas(3);
    // Stop n4 before it is removed, so that its data directory still lists it as a member.
    removed.close();
    nodes.remove(removed);
    n1.client().admin().forceRemoveNode("n4");
    assertTrue(n2.promoteToPrimary().done());
    n2.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "1");

    var failure = assertThrows(RuntimeException.class, () -> start("n4", fourth));
    assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
    assertEquals(
        List.of("n1", "n2", "n3"),
        n2.clusterStatus().nodes().stream().map(NodeStatus::name).sorted().toList());
  }
}
