package io.quorate.e2e.replication;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackKey;
import io.quorate.client.ScanOptions;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.ReplicatedNodes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reapplying writes that a forced promotion rolled back, when several nodes rejoin and each
 * has saved a different prefix of those writes.
 */
@Timeout(120)
@Tag("integration")
class RollbackReplayTest {
  @TempDir private Path tempDir;

  @Test
  void longestTailWinsRegardlessOfRejoinOrder() {
    try (var nodes = new ReplicatedNodes(tempDir, "async", 4)) {
      nodes.startAll();
      var lostRevision = writeTails(nodes);
      var starting = CompletableFuture.runAsync(() -> nodes.start("n4"));
      try (var client = nodes.client("n4").build()) {
        soon().ignoreExceptions().until(() -> client.replication().planPromotion("n4") != null);
        client.replication().promote("n4", DataLoss.ACCEPT);
        starting.join();

        nodes.start("n3");
        assertEquals(List.of(), replay(client, "n3"));
        assertEquals(Map.of("deleted", "1", "back", "1", "on", "1", "taken", "1"), scanAll(client));
        assertTrue(client.kv().put("taken", "newer").revision() > lostRevision);
        var expected = Map.of("back", "0", "on", "3", "taken", "newer");

        nodes.start("n1");
        var skipped = replay(client, "n1");
        nodes.start("n2");
        var skippedFromShorterTail = replay(client, "n2");
        assertEquals(expected, scanAll(client));
        assertEquals(List.of("taken"), skipped);
        assertEquals(List.of(), skippedFromShorterTail);
        assertEquals(
            List.of("n1", "n2", "n3"),
            client.replication().rollbacks().stream().map(Rollback::node).toList());
      }
    }
  }

  /**
   * Writes a sequence of operations and stops the nodes one at a time, so that n4 has none of the
   * operations, n3 has the first few, n2 has more, and n1 has all. Returns the last revision.
   */
  private static long writeTails(ReplicatedNodes nodes) {
    long revision;
    try (var client = nodes.client("n1").build()) {
      client.kv().withWriteConcern(WriteConcern.parse("all")).put("back", "0");
      nodes.stop("n4");
      for (var key : List.of("deleted", "back", "on", "taken")) {
        client.kv().withWriteConcern(WriteConcern.parse("3")).put(key, "1");
      }
      nodes.stop("n3");
      client.kv().withWriteConcern(WriteConcern.parse("2")).put("on", "2");
      nodes.stop("n2");
      client.kv().delete("deleted");
      client.kv().put("back", "0");
      client.kv().put("on", "3");
      revision = client.kv().put("taken", "3").revision();
    }
    nodes.stop("n1");
    return revision;
  }

  /**
   * Reapplies the rolled-back writes that the given node saved, and returns the keys of the writes
   * that the cluster skipped.
   */
  private static List<String> replay(QuorateClient client, String node) {
    var replication = client.replication();
    var rollback =
        soon()
            .until(
                () -> replication.rollbacks().stream().filter(r -> r.node().equals(node)).toList(),
                found -> !found.isEmpty());
    return replication.replay(rollback.getFirst()).stream()
        .map(skipped -> ((RolledBackKey) skipped).key().utf8())
        .toList();
  }

  private static Map<String, String> scanAll(QuorateClient client) {
    var all = new TreeMap<String, String>();
    client
        .kv()
        .scanPage(ScanOptions.all())
        .kvs()
        .forEach(kv -> all.put(kv.keyString(), kv.valueString()));
    return all;
  }
}
