package io.quorate.e2e.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a restarted primary does not serve requests until its replicas have confirmed that no
 * other node was promoted while it was down.
 */
@Timeout(120)
class RestartedPrimaryIT {
  private static final String OVERRIDE = "quorate failover --to n1 --accept-loss";

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path root;

  @Test
  void replacedPrimaryNeitherServesNorRunsHooksAfterARestart() throws Exception {
    var cluster = clusters.start(primaryAndReplica("async"));
    try (var client = cluster.node("n1").clientBuilder().build()) {
      client.kv().withWriteConcern(WriteConcern.parse("all")).put("key", "old");
    }
    cluster.stop("n1");
    try (var client = cluster.node("n2").clientBuilder().build()) {
      client.replication().promote("n2", DataLoss.ACCEPT);
      client.kv().put("key", "new");
    }
    cluster.stop("n2");

    cluster.set("replication.on_promotion", "echo $QUORATE_NODE >>" + root.resolve("hooks"));
    cluster.node("n1").start();
    assertUnconfirmed(cluster);
    assertEquals(List.of(), hooks());

    cluster.start("n2");
    try (var client = cluster.node("n2").clientBuilder().build()) {
      assertEquals(Optional.of("new"), client.kv().get("key").valueString());
    }
    // The on_promotion hook runs once when n2 is confirmed as the primary, and may run again
    // when n1 rejoins.
    await().until(() -> !hooks().isEmpty());
    assertFalse(hooks().contains("n1"));
  }

  @Test
  void operatorCanOverrideEpochConfirmation() throws Exception {
    var cluster = clusters.start(primaryAndReplica("semi-sync"));
    cluster.stop("n2", "n1");
    cluster.node("n1").start();
    assertUnconfirmed(cluster);

    try (var client = cluster.node("n1").clientBuilder().build()) {
      client.replication().promote("n1", DataLoss.ACCEPT);
      client.kv().put("key", "alone");
    }
    cluster.node("n1").awaitReady();
  }

  @Test
  void onPromotionIsTerminatedByADemotionAndRepeatedWhenAFormerPrimaryReturns() throws Exception {
    var pid = root.resolve("pid");
    var hook =
        "echo up $QUORATE_NODE $QUORATE_EPOCH >>%s; [ $QUORATE_EPOCH != 1 ] || { sleep 25 & echo $! >%s; wait; }"
            .formatted(root.resolve("hooks"), pid);
    var cluster =
        clusters.start(primaryAndReplica("semi-sync").set("replication.on_promotion", hook));
    await().until(() -> Files.exists(pid) && Files.readString(pid).endsWith("\n"));
    var slowHook = ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).orElseThrow();
    try (var client = cluster.node("n1").clientBuilder().build()) {
      client.replication().promote("n2");
      // Detect that the hook's process was killed by its empty command line, which works even if
      // the parent has not reaped the process yet.
      await().atMost(Duration.ofSeconds(10)).until(() -> slowHook.info().command().isEmpty());
      await().until(() -> hooks().contains("up n2 2"));
      cluster.awaitAllServing();
      client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("key", "value");
    }
    cluster.stop("n2");
    try (var client = cluster.node("n1").clientBuilder().build()) {
      client.replication().promote("n1", DataLoss.ACCEPT);
    }
    await().until(() -> hooks().contains("up n1 3"));

    cluster.start("n2");
    await().until(() -> hooks().stream().filter("up n1 3"::equals).count() == 2);
  }

  private static ClusterBuilder primaryAndReplica(String mode) {
    return Cluster.named("restarted-primary").inProcess().nodes(2).primary(mode);
  }

  private static void assertUnconfirmed(Cluster cluster) throws Exception {
    cluster.node("n1").awaitState(NodeStatus.State.UNCONFIRMED);
    var readiness = cluster.node("n1").httpGet("/readyz");
    assertTrue(readiness.startsWith("503"), readiness);
    assertNamesReplicaAndOverride(readiness);
    try (var client = cluster.node("n1").clientBuilder().build()) {
      var status = client.admin().status();
      assertFalse(status.writable());
      assertNamesReplicaAndOverride(status.health().reason().orElse(""));
      var kv = client.kv().withTimeout(Duration.ofMillis(700));
      awaitExplainedFailure(() -> kv.put("ghost", "x"));
      awaitExplainedFailure(() -> kv.get("key"));
    }
  }

  /**
   * Retries a call to a restarted primary until the error explains why the primary is not serving.
   * The error must name the replica that the primary is waiting for, and the command that overrides
   * the wait. Retries are needed because an attempt that reaches its deadline reports only a
   * timeout.
   */
  private static void awaitExplainedFailure(Executable call) {
    await()
        .until(
            () -> assertThrows(QuorateException.class, call).toString(),
            message -> message.contains("n2") && message.contains(OVERRIDE));
  }

  private static void assertNamesReplicaAndOverride(String message) {
    assertTrue(message.contains("n2") && message.contains(OVERRIDE), message);
  }

  private List<String> hooks() throws IOException {
    var log = root.resolve("hooks");
    return Files.exists(log) ? Files.readAllLines(log) : List.of();
  }
}
