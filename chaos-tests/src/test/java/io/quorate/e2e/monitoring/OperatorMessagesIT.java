package io.quorate.e2e.monitoring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnavailableException;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the counters and error messages that an operator sees on a primary with one replica. */
@Timeout(60)
class OperatorMessagesIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  private static ClusterBuilder primaryAndReplica(String mode) {
    return Cluster.named("operator-messages").inProcess().nodes(2).primary(mode);
  }

  @Test
  void bytesSentCountsCompressedBytes() {
    var cluster =
        clusters.start(primaryAndReplica("semi-sync").set("replication.compression", "true"));
    var client = cluster.node("n1").client();
    client.kv().withWriteConcern(WriteConcern.parse("all")).put("k", "x".repeat(500_000));
    await()
        // Require the condition to hold for a while, because the primary updates the count of sent
        // bytes only periodically.
        .during(Duration.ofMillis(500))
        .until(
            () -> client.replication().status().stats().bytesSent(),
            sent -> sent > 0 && sent < 50_000);
  }

  @Test
  void bytesReceivedGrowsWithEveryResync() {
    var cluster = clusters.start(primaryAndReplica("semi-sync"));
    var client = cluster.node("n1").client();
    var admin = client.admin();
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
    long before = 0;
    for (int round = 0; round < 2; round++) {
      // Retry, because the replica may have just restarted its local Raft member and may not be
      // able to reach the primary yet.
      await()
          .ignoreException(UnavailableException.class)
          .untilAsserted(() -> admin.startResync("n2"));
      await().until(() -> admin.resyncStatus("n2").state() == ResyncStatus.State.DONE);
      long received = cluster.node("n2").status().traffic().snapshotBytesReceived();
      assertTrue(received > before, received + " after " + before);
      before = received;
    }
  }

  @Test
  void aStoppedReplicaKeepsItsLastKnownOffset() {
    var cluster =
        clusters.start(
            primaryAndReplica("async").beforeStart(it -> it.node("n2").set("reads.weight", 0)));
    var client = cluster.node("n1").client();
    client.kv().withWriteConcern(WriteConcern.parse("2:applied")).put("k", "v");
    var running = client.replication().status().replicas().getFirst();
    assertEquals(Optional.of(NodeStatus.Standby.WARM), running.standby());
    cluster.stop("n2");
    client.kv().put("k", "w");
    await()
        .until(
            () -> client.replication().status().replicas().getFirst(),
            replica ->
                !replica.reachable()
                    && replica.progress().lag().operations().orElse(0) > 0
                    && replica.storage().operations().equals(running.storage().operations()));
  }

  @Test
  void aReplicaOfAReplicaLogsHowToCascade() {
    var cluster = clusters.start(primaryAndReplica("semi-sync").nodes(1));
    var replica = startReplica(cluster, "r1", cluster.node("n1"));
    startReplica(cluster, "r2", replica);
    var advice =
        cluster.nodes().stream()
            .flatMap(node -> node.log().lines().stream())
            .filter(line -> line.contains("joined the cluster as a member"))
            .toList();
    assertEquals(1, advice.size(), advice::toString);
    assertTrue(advice.getFirst().contains("mirror.upstreams: [" + replica.address() + "]"));
  }

  private static ClusterNode startReplica(Cluster cluster, String name, ClusterNode of) {
    var replica =
        cluster.addNode(
            name, "replication.role=replica", "replication.primary_address=" + of.address());
    cluster.start(name);
    return replica;
  }

  @Test
  void errorsNameThePrimaryAndTheNextStep() {
    var cluster = clusters.start(primaryAndReplica("semi-sync"));
    var primary = cluster.node("n1").client();
    // Retry until the identity of the primary has been recorded in the log. Only then do the two
    // error messages checked below mention the primary.
    await()
        .until(
            () ->
                assertThrows(UnsafeOperationException.class, primary.admin()::stepDown).toString(),
            message -> message.contains("quorate leader step-down"));
    primary.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
    cluster.stop("n1");
    cluster.checkSafetyOnly();
    var admin = cluster.node("n2").client().admin().withTimeout(Duration.ofSeconds(3));
    await().ignoreExceptions().until(() -> !admin.status().writable());
    var remove = assertThrows(QuorateException.class, () -> admin.forceRemoveNode("n1"));
    assertAll(
        () -> assertEquals(Outcome.NOT_APPLIED, remove.outcome(), remove::getMessage),
        () -> assertContains(remove, "primary"),
        () -> assertContains(remove, "nothing was changed"));
  }

  private static void assertContains(Exception failure, String text) {
    assertTrue(String.valueOf(failure.getMessage()).contains(text), failure::getMessage);
  }
}
