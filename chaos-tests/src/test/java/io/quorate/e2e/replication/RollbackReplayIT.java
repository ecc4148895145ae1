package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.awaitInSync;
import static io.quorate.e2e.replication.Replicas.scanAll;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.DataLoss;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackKey;
import io.quorate.client.RolledBackRecord;
import io.quorate.client.WriteConcern;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests reapplying writes that a forced promotion rolled back, when several nodes rejoin and each
 * has saved a different prefix of those writes.
 */
@Timeout(120)
class RollbackReplayIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void longestTailWinsRegardlessOfRejoinOrder() {
    var cluster =
        clusters.start(Cluster.named("rollback-replay").inProcess().nodes(4).primary("async"));
    awaitInSync(cluster, "n1");
    var lostRevision = writeTails(cluster);
    var n4 = cluster.node("n4");
    n4.start();
    var client = n4.client();
    await().ignoreExceptions().until(() -> client.replication().planPromotion("n4") != null);
    client.replication().promote("n4", DataLoss.ACCEPT);
    n4.awaitReady();

    cluster.start("n3");
    assertEquals(List.of(), replay(client, "n3"));
    assertEquals(Map.of("deleted", "1", "back", "1", "on", "1", "taken", "1"), scanAll(client));
    assertTrue(client.kv().put("taken", "newer").revision() > lostRevision);
    var expected = Map.of("back", "0", "on", "3", "taken", "newer");

    cluster.start("n1");
    assertInterruptedReplayHasUnknownOutcome(cluster, client, "n1");
    var skipped = replay(client, "n1");
    cluster.start("n2");
    var skippedFromShorterTail = replay(client, "n2");
    assertEquals(expected, scanAll(client));
    assertEquals(List.of("taken"), skipped);
    assertEquals(List.of(), skippedFromShorterTail);
    assertEquals(
        List.of("n1", "n2", "n3"),
        client.replication().rollbacks().stream().map(Rollback::node).toList());
  }

  /**
   * Writes a sequence of operations and stops the nodes one at a time, so that n4 has none of the
   * operations, n3 has the first few, n2 has more, and n1 has all. Returns the last revision.
   */
  private static long writeTails(Cluster cluster) {
    var client = cluster.node("n1").client();
    client.kv().withWriteConcern(WriteConcern.parse("all")).put("back", "0");
    cluster.stop("n4");
    for (var key : List.of("deleted", "back", "on", "taken")) {
      client.kv().withWriteConcern(WriteConcern.parse("3")).put(key, "1");
    }
    cluster.stop("n3");
    client.kv().withWriteConcern(WriteConcern.parse("2")).put("on", "2");
    cluster.stop("n2");
    client.kv().delete("deleted");
    client.kv().put("back", "0");
    client.kv().put("on", "3");
    var revision = client.kv().put("taken", "3").revision();
    cluster.stop("n1");
    return revision;
  }

  /** Stops the node that saved the rolled-back writes once one of them has been reapplied. */
  private static void assertInterruptedReplayHasUnknownOutcome(
      Cluster cluster, QuorateClient client, String node) {
    var rollback = awaitRollback(client, node);
    Consumer<RolledBackRecord> stopNode =
        _ -> {
          if (cluster.node(node).isRunning()) cluster.stop(node);
        };
    var failure =
        assertThrows(
            QuorateException.class, () -> client.replication().replay(rollback, false, stopNode));
    assertEquals(Outcome.UNKNOWN, failure.outcome());
    cluster.start(node);
  }

  private static Rollback awaitRollback(QuorateClient client, String node) {
    var replication = client.replication();
    return await()
        .until(
            () -> replication.rollbacks().stream().filter(r -> r.node().equals(node)).toList(),
            found -> !found.isEmpty())
        .getFirst();
  }

  /**
   * Reapplies the rolled-back writes that the given node saved, and returns the keys of the writes
   * that the cluster skipped.
   */
  private static List<String> replay(QuorateClient client, String node) {
    return client.replication().replay(awaitRollback(client, node)).stream()
        .map(skipped -> ((RolledBackKey) skipped).key().utf8())
        .toList();
  }
}
