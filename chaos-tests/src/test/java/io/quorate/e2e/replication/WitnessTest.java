package io.quorate.e2e.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.KeyedPuts;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of two data nodes and a witness. */
@Timeout(180)
@Tag("integration")
class WitnessTest {
  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path tempDir;

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    var node =
        invariants.start(
            builder.name(name).set("preset", "lan").set("replication.auto_failover", "true"),
            tempDir.resolve(name));
    nodes.add(node);
    return node;
  }

  private void stop(EmbeddedNode node) {
    node.close();
    nodes.remove(node);
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1));
  }

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(EmbeddedNode::close);
  }

  @Test
  void witnessCannotRecoverAloneAndSavesRolledBackWrites() throws IOException {
    var port = TestPorts.allocate();
    var n1 = start("n1", Quorate.embedded().primary());
    var second = Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", port);
    var n2 = start("n2", second);
    var witnessPort = TestPorts.allocate();
    var witness =
        start("w", Quorate.embedded().witnessOf(n1.address()).listen("127.0.0.1", witnessPort));
    soon().until(() -> n1.client().admin().status().health().failureTolerance() == 1);
    // Use a long timeout, because the witness may be elected leader during these writes.
    var kv = n1.client().kv().withTimeout(Duration.ofSeconds(30));
    soon().ignoreExceptions().untilAsserted(() -> KeyedPuts.isApplied(n1.address(), "keyed"));
    kv.put("expiring", "1", PutOptions.defaults().withTtl(Duration.ofHours(1)));
    kv.withWriteConcern(WriteConcern.parse("all:applied")).put("both", "1");
    stop(n2);
    var lostRevision = kv.put("alone", "lost").revision();
    stop(n1);

    var admin = witness.client().admin().withTimeout(Duration.ofSeconds(30));
    // Retry, because the witness needs a moment to detect that both data nodes are down.
    soon()
        .untilAsserted(
            () -> {
              var rejection = assertThrows(UnsafeOperationException.class, admin::planRecovery);
              assertTrue(
                  rejection.toString().contains("only the witness w is reachable"),
                  rejection::toString);
            });
    var rejection =
        assertThrows(UnsafeOperationException.class, () -> admin.recover(DataLoss.ACCEPT));
    assertTrue(rejection.toString().contains("start n1, n2"), rejection::toString);

    stop(witness);
    // Start n2 in the background, because its startup blocks until the cluster is recovered.
    var starting = CompletableFuture.supplyAsync(() -> start("n2", second));
    try (var client = QuorateClient.builder().endpoints("127.0.0.1:" + port).build()) {
      soon()
          .ignoreExceptions()
          .until(
              () ->
                  client
                      .admin()
                      .withTimeout(Duration.ofSeconds(30))
                      .recover(DataLoss.ACCEPT)
                      .done());
      starting.join();
      assertEquals("1", client.kv().get("both").valueString().orElse("lost"));
      var after = client.kv().withTimeout(Duration.ofSeconds(30)).put("after", "1");
      assertTrue(after.revision() > lostRevision);
      assertTrue(client.kv().get("expiring").kv().orElseThrow().ttl().isPresent());
      assertFalse(KeyedPuts.isApplied("127.0.0.1:" + port, "keyed"));
      // The node remains a witness without data, even though it is now configured as a replica.
      start("w", Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", witnessPort));
      var lost = client.replication().rollbacks().getFirst();
      assertEquals("w", lost.node());
      assertEquals(1, lost.operations());
      assertTrue(Files.readString(Path.of(lost.file())).contains("\"key\":\"alone\""));
      soon()
          .until(
              () ->
                  client.admin().status().nodes().stream()
                      .anyMatch(node -> node.role() == NodeStatus.Role.WITNESS));
    }
  }
}
