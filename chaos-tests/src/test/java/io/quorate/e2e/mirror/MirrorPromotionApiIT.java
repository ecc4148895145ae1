package io.quorate.e2e.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.Consistency;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WrongClusterException;
import io.quorate.e2e.TestBackups;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests turning a mirror into a new cluster. */
@Timeout(120)
class MirrorPromotionApiIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  private static ClusterBuilder nodeAndMirror() {
    return Cluster.named("mirror-promotion").inProcess().nodes(1).mirror("m1", "n1");
  }

  private static void assertRefused(String expected, Executable call) {
    var message = String.valueOf(assertThrows(UnsafeOperationException.class, call).getMessage());
    assertTrue(message.contains(expected), message);
  }

  private static String get(QuorateClient client, String key) {
    return client.kv().get(key).value().map(value -> value.utf8()).orElse("absent");
  }

  @Test
  void aRestartedMirrorBecomesANewClusterWhileTheSourceIsDown(@TempDir Path repository)
      throws Exception {
    var cluster = clusters.start(nodeAndMirror());
    cluster.start("m1");
    var source = cluster.node("n1");
    var mirror = cluster.node("m1");
    var address = mirror.address();
    TestBackups.create(source.client(), repository);
    var beforeWrite = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    var token = source.client().kv().put("k", "old").write().token();
    var admin = source.client().admin();
    assertEquals("old", get(mirror.client(), "k"));
    assertRefused("not a mirror", () -> admin.planMirrorPromotion(source.address()));
    assertTrue(admin.planMirrorPromotion(address).sourceAvailable());
    assertRefused("still has a leader", () -> admin.promoteMirror(address, DataLoss.ACCEPT));
    var sourceId = admin.status().groupId();

    cluster.stop("n1");
    var stoppedAt = Instant.now();
    cluster.stop("m1");
    mirror.start();
    mirror.awaitState(NodeStatus.State.ISOLATED);
    var oldClient = mirror.newClient();
    oldClient.kv().withConsistency(Consistency.EVENTUAL).get("k");
    var plan = oldClient.admin().planMirrorPromotion(address);
    assertFalse(plan.sourceAvailable());
    assertTrue(plan.clusterId().isEmpty() && plan.index() >= token.index(), plan::toString);
    assertFalse(plan.lastEntry().orElseThrow().isBefore(beforeWrite), plan::toString);
    assertTrue(plan.completeUntil().orElseThrow().isBefore(stoppedAt), plan::toString);
    assertTrue(plan.warnings().getFirst().startsWith("Nothing fences"), plan::toString);
    assertRefused("--accept-loss", () -> oldClient.admin().promoteMirror(address, DataLoss.REJECT));

    var result = oldClient.admin().promoteMirror(address, DataLoss.ACCEPT);
    assertEquals(plan.index(), result.index());
    assertNotEquals(sourceId, result.clusterId().orElseThrow());
    var client = mirror.newClient();
    assertEquals("old", get(client, "k"));
    client.kv().put("k", "new");
    assertEquals(result, oldClient.admin().promoteMirror(address, DataLoss.ACCEPT));
    assertThrows(
        WrongClusterException.class,
        () -> oldClient.kv().withTimeout(Duration.ofSeconds(2)).put("k", "stale"));
    assertThrows(
        WrongClusterException.class,
        () -> client.kv().withConsistency(Consistency.atLeast(token)).get("k"));

    // The data directory takes precedence over the mirror settings.
    cluster.stop("m1");
    cluster.start("m1");
    assertEquals("new", get(client, "k"));
    assertEquals(result, client.admin().planMirrorPromotion(address));

    var backup = TestBackups.create(client, repository);
    assertEquals(backup, TestBackups.newest(repository));
    var joining = cluster.addNode("n2", "members=m1=" + address);
    cluster.start("n2");
    assertEquals("new", get(joining.client(), "k"));
    // The final checks need a client that is not bound to the original cluster.
    cluster.recreateClient();
  }

  @Test
  void otherMirrorsStayWithTheOriginalClusterAfterAForcedPromotion() {
    var cluster = clusters.start(nodeAndMirror().primary("async").mirror("m2", "m1"));
    cluster.start("m1");
    cluster.start("m2");
    var source = cluster.node("n1");
    var leaf = cluster.node("m2");
    source.client().admin().forcePromoteMirror(cluster.node("m1").address());
    cluster.checkSafetyOnly();

    var promoted = cluster.node("m1").client();
    promoted.kv().put("k", "promoted");
    source.client().kv().put("k", "original");
    var local = leaf.client().kv().withConsistency(Consistency.EVENTUAL);
    await()
        .until(() -> local.get("k").value().map(it -> it.utf8().equals("original")).orElse(false));
    await()
        .until(
            () -> leaf.status().mirror().orElseThrow().upstream(),
            upstream -> upstream.orElseThrow().name().equals("n1"));
    assertEquals("promoted", get(promoted, "k"));
  }
}
