package io.quorate.embedded;

import static io.quorate.embedded.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackKey;
import io.quorate.client.ScanOptions;
import io.quorate.client.WriteConcern;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Several nodes return with more or less of the same lost writes. */
@Timeout(120)
@Tag("integration")
class RollbackReplayTest {
  @TempDir private Path folder;

  @Test
  void theLongestTailCountsInWhateverOrderTheNodesReturn() {
    try (var nodes = new ReplicatedNodes(folder, "async", 4)) {
      nodes.startAll();
      writeTails(nodes);
      var starting = CompletableFuture.runAsync(() -> nodes.start("n4"));
      try (var client = nodes.client("n4").build()) {
        soon().ignoreExceptions().until(() -> client.replication().planPromotion("n4") != null);
        client.replication().promote("n4", true);
        starting.join();

        nodes.start("n3");
        assertEquals(List.of(), replay(client, "n3"));
        assertEquals(Map.of("deleted", "1", "back", "1", "on", "1", "taken", "1"), all(client));
        client.kv().put("taken", "newer");
        var last = Map.of("back", "0", "on", "3", "taken", "newer");

        nodes.start("n1");
        var left = replay(client, "n1");
        nodes.start("n2");
        var leftOfShorter = replay(client, "n2");
        assertEquals(last, all(client));
        assertEquals(List.of("taken"), left);
        assertEquals(List.of(), leftOfShorter);
        assertEquals(
            List.of("n1", "n2", "n3"),
            client.replication().rollbacks().stream().map(Rollback::node).toList());
      }
    }
  }

  /** n4 has none of them, n3 the first ones, n2 more, n1 all. */
  private static void writeTails(ReplicatedNodes nodes) {
    try (var client = nodes.client("n1").build()) {
      client.kv().withConcern(WriteConcern.parse("all")).put("back", "0");
      nodes.stop("n4");
      for (var key : List.of("deleted", "back", "on", "taken")) {
        client.kv().withConcern(WriteConcern.parse("3")).put(key, "1");
      }
      nodes.stop("n3");
      client.kv().withConcern(WriteConcern.parse("2")).put("on", "2");
      nodes.stop("n2");
      client.kv().delete("deleted");
      client.kv().put("back", "0");
      client.kv().put("on", "3");
      client.kv().put("taken", "3");
    }
    nodes.stop("n1");
  }

  /** Returns the keys that are left. */
  private static List<String> replay(QuorateClient client, String node) {
    var replication = client.replication();
    var rollback =
        soon()
            .until(
                () -> replication.rollbacks().stream().filter(r -> r.node().equals(node)).toList(),
                found -> !found.isEmpty());
    return replication.replay(rollback.getFirst()).stream()
        .map(left -> ((RolledBackKey) left).key().utf8())
        .toList();
  }

  private static Map<String, String> all(QuorateClient client) {
    var all = new TreeMap<String, String>();
    client
        .kv()
        .scanPage(ScanOptions.all())
        .kvs()
        .forEach(kv -> all.put(kv.keyString(), kv.valueString()));
    return all;
  }
}
