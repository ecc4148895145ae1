package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.awaitInSync;
import static io.quorate.e2e.replication.Replicas.scanAll;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.WriteConcern;
import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a starting node detects a split brain, in which two primaries have accepted different
 * writes. Also tests that the procedure in docs/runbooks/data-loss.md keeps the side that the
 * operator chooses.
 */
@Timeout(180)
class DivergedNodeIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void divergedNodeFailsToStartAndItsHistoryCanBeKept() throws IOException {
    var cluster = clusters.start(Cluster.named("diverged-history").inProcess().primary("async"));
    cluster.allowErrors("two diverged histories");
    var n2 = cluster.node("n2");
    var n3 = cluster.node("n3");
    awaitInSync(cluster, "n1");
    cluster.stop("n3", "n2", "n1");
    forcePromotionAndWrite(n2);
    cluster.stop("n2");
    forcePromotionAndWrite(n3);
    n2.start();
    var firstError = await().until(n2.server()::retiredReason, Optional::isPresent).orElseThrow();
    assertTrue(
        firstError.contains("two diverged histories") && firstError.contains("n3 is in epoch 2"),
        firstError);
    cluster.stop("n2", "n3");
    var secondError =
        assertInstanceOf(StartupException.class, n2.startExpectingFailure()).toString();
    assertTrue(
        secondError.contains("two diverged histories") && secondError.contains("HALTED"),
        secondError);
    for (var node : cluster.nodes()) {
      Files.deleteIfExists(node.data().resolve("HALTED"));
    }

    restartPrimaryAlone(n3);
    assertEquals(Set.of("by/n3"), scanAll(n3.client()).keySet());
    cluster.stop("n3");
    cluster.node("n1").wipe();
    n3.wipe();
    restartPrimaryAlone(n2);
    cluster.set("membership.allow_bootstrap", "false");
    cluster.start("n1", "n3");
    awaitInSync(cluster, "n2");
    var kv = n2.client().kv().withWriteConcern(WriteConcern.parse("all:applied"));
    await().ignoreExceptions().untilAsserted(() -> kv.put("end", "1"));
    assertEquals(Set.of("by/n2", "end"), scanAll(n3.client()).keySet());
  }

  private static void forcePromotionAndWrite(ClusterNode node) {
    node.start();
    var replication = node.client().replication();
    await().ignoreExceptions().until(() -> !replication.planPromotion(node.name()).done());
    replication.promote(node.name(), DataLoss.ACCEPT);
    node.awaitReady();
    node.client().kv().put("by/" + node.name(), "1");
  }

  /** Forces a promotion, because no replica is running to confirm that the node is the primary. */
  private static void restartPrimaryAlone(ClusterNode node) {
    node.start();
    node.awaitState(NodeStatus.State.UNCONFIRMED);
    node.client().replication().promote(node.name(), DataLoss.ACCEPT);
  }
}
