package io.quorate.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.net.ServerSocket;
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
import org.junit.jupiter.api.io.TempDir;

/** Two nodes with data, and a witness. */
@Timeout(180)
@Tag("integration")
class WitnessTest {
  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @TempDir private Path folder;
  private int lastRange = 29_000;

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    var node =
        builder
            .name(name)
            .dataDir(folder.resolve(name))
            .set("preset", "lan")
            .set("replication.auto_failover", "true")
            .start();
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
  void itDoesNotGoOnAloneAndKeepsWhatTheOthersGiveUp() throws IOException {
    var port = freeRange();
    var n1 = start("n1", Quorate.embedded().primary());
    var second = Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", port);
    var n2 = start("n2", second);
    var ports = freeRange();
    var witness = start("w", Quorate.embedded().witnessOf(n1.address()).listen("127.0.0.1", ports));
    soon().until(() -> n1.client().admin().status().failureTolerance() == 1);
    var kv = n1.client().kv().withTimeout(Duration.ofSeconds(30)); // w may be elected meanwhile
    kv.withConcern(WriteConcern.parse("all:applied")).put("both", "1");
    stop(n2);
    kv.put("alone", "lost");
    stop(n1);

    var admin = witness.client().admin().withTimeout(Duration.ofSeconds(30));
    soon() // for a moment it does not know that it is alone
        .untilAsserted(
            () -> {
              var refusal = assertThrows(UnsafeOperationException.class, admin::planRecovery);
              assertTrue(refusal.toString().contains("only w answers"), refusal::toString);
            });
    var refusal = assertThrows(UnsafeOperationException.class, () -> admin.recover(true));
    assertTrue(refusal.toString().contains("start n1, n2"), refusal::toString);

    stop(witness);
    var starting = CompletableFuture.supplyAsync(() -> start("n2", second)); // needs a majority
    try (var client = QuorateClient.builder().endpoints("127.0.0.1:" + port).build()) {
      soon()
          .ignoreExceptions()
          .until(() -> client.admin().withTimeout(Duration.ofSeconds(30)).recover(true).done());
      starting.join();
      assertEquals("1", client.kv().get("both").valueString().orElse("lost"));
      client.kv().withTimeout(Duration.ofSeconds(30)).put("after", "1");
      // It has no data, whatever its configuration says now.
      start("w", Quorate.embedded().replicaOf(n1.address()).listen("127.0.0.1", ports));
      var lost = client.replication().rollbacks().getFirst();
      assertEquals("w", lost.node());
      assertEquals(1, lost.operations());
      assertTrue(Files.readString(Path.of(lost.file())).contains("\"key\":\"alone\""));
      soon()
          .until(
              () ->
                  client.admin().status().nodes().stream()
                      .anyMatch(node -> node.role().equals("witness")));
    }
  }

  /** Three ports in a row that nobody has. */
  private int freeRange() {
    for (var port = lastRange + 3; ; port += 3) {
      try (var first = new ServerSocket(port);
          var next = new ServerSocket(port + 1);
          var last = new ServerSocket(port + 2)) {
        lastRange = port;
        return Math.min(first.getLocalPort(), Math.min(next.getLocalPort(), last.getLocalPort()));
      } catch (IOException taken) {
        // the next ones
      }
    }
  }
}
