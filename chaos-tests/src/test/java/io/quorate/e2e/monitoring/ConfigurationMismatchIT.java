package io.quorate.e2e.monitoring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ResyncStatus;
import io.quorate.client.WriteConcern;
import io.quorate.cluster.AppliedConfiguration;
import io.quorate.command.Bytes;
import io.quorate.engine.Engine;
import io.quorate.server.replication.consistency.ConfigurationChecker;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the alarm for a member whose Raft configuration differs from the leader's. The cluster has
 * an appointed primary, because an election would replace the configuration on every member.
 */
@Timeout(120)
class ConfigurationMismatchIT {
  private static final String ADVICE = "quorate node resync n2";

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aDifferingMemberRaisesAnAlarmUntilItIsResynced() throws Exception {
    var cluster =
        clusters.start(
            Cluster.named("configuration-mismatch")
                .inProcess()
                .nodes(2)
                .laterNodes(1)
                .primary("async")
                .allowErrors(ADVICE));
    var client = cluster.node("n1").client();
    var admin = client.admin();
    // Such a write returns only after the leader has received a new report from every member.
    var everywhere = client.kv().withWriteConcern(WriteConcern.parse("all:applied"));

    // Missing a membership change and then catching up is not a mismatch.
    cluster.stop("n2");
    cluster.start("n3");
    cluster.start("n2");
    cluster.awaitAllServing();
    await().until(() -> client.replication().status().connectedReplicas() == 2);
    everywhere.put("k", "1");
    await().until(() -> admin.status().health().healthy());
    assertEquals(0, loggedAlarms(cluster));

    cluster.stop("n2");
    alterConfiguration(cluster.node("n2"));
    cluster.start("n2");
    await().until(() -> admin.status().health().warnings(), it -> it.toString().contains(ADVICE));
    everywhere.put("k", "2");
    assertFalse(admin.statusFromAllEndpoints().health().healthy());
    assertTrue(cluster.node("n3").httpGet("/v1/cluster").contains(ADVICE));
    assertEquals(1, mismatchMetric(cluster, "n2"));
    assertEquals(0, mismatchMetric(cluster, "n3"));
    var refusal = admin.okToStop("n3");
    assertFalse(refusal.ok());
    assertTrue(refusal.reason().contains(ADVICE), refusal::reason);
    assertTrue(admin.okToStop("n2").ok());

    var _ = admin.startResync("n2");
    await().until(() -> admin.resyncStatus("n2").state() == ResyncStatus.State.DONE);
    everywhere.put("k", "3");
    await().until(() -> admin.status().health().healthy());
    assertTrue(admin.okToStop("n3").ok());
    assertEquals(0, mismatchMetric(cluster, "n2"));
    assertEquals(1, loggedAlarms(cluster));
  }

  private static long loggedAlarms(Cluster cluster) {
    var logger = ConfigurationChecker.class.getSimpleName();
    return cluster.nodes().stream().mapToLong(node -> node.log().count(logger)).sum();
  }

  /** Adds a field that Ratis ignores to the configuration in a stopped node's state. */
  private static void alterConfiguration(ClusterNode node) throws IOException {
    var field = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
    var suffix =
        Bytes.wrap(UnknownFieldSet.newBuilder().addField(1000, field).build().toByteArray());
    try (var engine = Engine.open(node.group().resolve("state"), StoreOptions.SMALL)) {
      var applied = engine.applied();
      var stored = engine.configuration().orElseThrow();
      engine.configure(
          new AppliedConfiguration(stored.position(), stored.members().concat(suffix)));
      engine.advance(applied.term(), applied.index());
      engine.flush();
    }
  }

  private static double mismatchMetric(Cluster cluster, String peer) throws Exception {
    return cluster
        .node("n1")
        .httpGet("/metrics")
        .lines()
        .filter(line -> line.startsWith("quorate_raft_configuration_mismatch{"))
        .filter(line -> line.contains("peer=\"" + peer + "\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findAny()
        .orElseThrow();
  }
}
