package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.addPrimary;
import static io.quorate.e2e.replication.Replicas.addReplica;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.PutOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.KeyedPuts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a cluster of two data nodes and a witness. */
@Timeout(180)
class WitnessRoleIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void witnessCannotRecoverAloneAndSavesRolledBackWrites() throws IOException {
    var cluster = clusters.create(Cluster.named("witness").inProcess().nodes(0));
    var n1 = addPrimary(cluster);
    var n2 = addReplica(cluster, "n2", n1);
    var witness = addReplica(cluster, "w", n1).set("replication.role", "witness");
    cluster.set("replication.auto_failover", "true");
    List.of("n1", "n2", "w").forEach(cluster::start);
    await().until(() -> n1.client().admin().status().health().failureTolerance() == 1);
    var kv = n1.client().kv();
    await().ignoreExceptions().untilAsserted(() -> KeyedPuts.isApplied(n1.address(), "keyed"));
    kv.put("expiring", "1", PutOptions.defaults().withTtl(Duration.ofHours(1)));
    kv.withWriteConcern(WriteConcern.parse("all:applied")).put("both", "1");
    cluster.stop("n2");
    var lostRevision = kv.put("alone", "lost").revision();
    cluster.stop("n1");

    var admin = witness.client().admin();
    // Retry, because the witness needs a moment to detect that both data nodes are down.
    await()
        .untilAsserted(() -> {
          var rejection = assertThrows(UnsafeOperationException.class, admin::planRecovery);
          assertTrue(
              rejection.toString().contains("only the witness w is reachable"),
              rejection::toString);
        });
    var rejection =
        assertThrows(UnsafeOperationException.class, () -> admin.recover(DataLoss.ACCEPT));
    assertTrue(rejection.toString().contains("start n1, n2"), rejection::toString);

    cluster.stop("w");
    n2.start();
    var client = n2.client();
    await().ignoreExceptions().until(() -> client.admin().recover(DataLoss.ACCEPT).done());
    n2.awaitReady();
    assertEquals("1", client.kv().get("both").valueString().orElse("lost"));
    var after = client.kv().put("after", "1");
    assertTrue(after.revision() > lostRevision);
    assertTrue(client.kv().get("expiring").kv().orElseThrow().ttl().isPresent());
    assertFalse(KeyedPuts.isApplied(n2.address(), "keyed"));
    // The node remains a witness without data, even though it is now configured as a replica.
    witness.set("replication.role", "replica");
    cluster.start("w");
    var lost = client.replication().rollbacks().getFirst();
    assertEquals("w", lost.node());
    assertEquals(1, lost.operations());
    assertTrue(Files.readString(Path.of(lost.file())).contains("\"key\":\"alone\""));
    await()
        .until(() ->
            client.admin().status().nodes().stream()
                .anyMatch(node -> node.role() == NodeStatus.Role.WITNESS));
  }
}
