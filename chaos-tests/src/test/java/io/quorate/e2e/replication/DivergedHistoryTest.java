package io.quorate.e2e.replication;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.DataLoss;
import io.quorate.client.KeyValue;
import io.quorate.client.ScanOptions;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.ReplicatedNodes;
import io.quorate.server.api.StartupException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a starting node detects a split brain, in which two primaries have accepted different
 * writes. Also tests that the procedure in docs/runbooks/data-loss.md keeps the side that the
 * operator chooses.
 */
@Timeout(180)
@Tag("integration")
class DivergedHistoryTest {
  @TempDir private Path tempDir;

  @Test
  void divergedNodeFailsToStartAndItsHistoryCanBeKept() throws IOException {
    try (var nodes = new ReplicatedNodes(tempDir, "async", 3)) {
      nodes.startAll();
      List.of("n3", "n2", "n1").forEach(nodes::stop);
      forcePromotionAndWrite(nodes, "n2");
      nodes.stop("n2");
      forcePromotionAndWrite(nodes, "n3");
      var firstError = assertThrows(StartupException.class, () -> nodes.start("n2")).toString();
      assertTrue(
          firstError.contains("two diverged histories") && firstError.contains("n3 is in epoch 2"),
          firstError);
      nodes.stop("n3");
      var secondError = assertThrows(StartupException.class, () -> nodes.start("n2")).toString();
      assertTrue(
          secondError.contains("two diverged histories") && secondError.contains("HALTED"),
          secondError);
      for (var name : nodes.names()) {
        Files.deleteIfExists(tempDir.resolve(name).resolve("HALTED"));
      }

      nodes.start("n3");
      try (var client = nodes.client("n3").build()) {
        // The restarted n3 waits for a replica to confirm that it is still the primary. No replica
        // is running, so force the promotion instead.
        client.replication().promote("n3", DataLoss.ACCEPT);
      }
      assertEquals(List.of("by/n3"), keys(nodes, "n3"));
      nodes.stop("n3");
      DurableFiles.deleteTree(tempDir.resolve("n1"));
      DurableFiles.deleteTree(tempDir.resolve("n3"));
      nodes.start("n2");
      try (var client = nodes.client("n2").build()) {
        client.replication().promote("n2", DataLoss.ACCEPT);
      }
      nodes.set("membership.allow_bootstrap", "false");
      List.of("n1", "n3").forEach(nodes::start);
      nodes.awaitHealthy("n2");
      try (var client = nodes.client("n2").build()) {
        soon()
            .ignoreExceptions()
            .untilAsserted(
                () ->
                    client
                        .kv()
                        .withWriteConcern(WriteConcern.parse("all:applied"))
                        .put("end", "1"));
      }
      assertEquals(List.of("by/n2", "end"), keys(nodes, "n3"));
    }
  }

  private static void forcePromotionAndWrite(ReplicatedNodes nodes, String name) {
    var starting = CompletableFuture.runAsync(() -> nodes.start(name));
    try (var client = nodes.client(name).build()) {
      soon().ignoreExceptions().until(() -> !client.replication().planPromotion(name).done());
      client.replication().promote(name, DataLoss.ACCEPT);
      starting.join();
      client.kv().put("by/" + name, "1");
    }
  }

  private static List<String> keys(ReplicatedNodes nodes, String name) {
    try (var client = nodes.client(name).build()) {
      return client.kv().scanPage(ScanOptions.all()).kvs().stream()
          .map(KeyValue::keyString)
          .toList();
    }
  }
}
