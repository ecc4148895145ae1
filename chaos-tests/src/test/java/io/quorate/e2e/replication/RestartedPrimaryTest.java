package io.quorate.e2e.replication;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.DataLoss;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.ReplicatedNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a restarted primary does not serve requests until its replicas have confirmed that no
 * other node was promoted while it was down.
 */
@Timeout(120)
@Tag("integration")
class RestartedPrimaryTest {
  private static final String OVERRIDE = "quorate replication promote --node n1 --accept-loss";

  @TempDir private Path root;

  @Test
  void replacedPrimaryNeitherServesNorRunsHooksAfterARestart() throws Exception {
    try (var nodes = new ReplicatedNodes(root, "async", 2)) {
      nodes.startAll();
      try (var client = nodes.client("n1").build()) {
        client.kv().withWriteConcern(WriteConcern.parse("all")).put("key", "old");
      }
      nodes.stop("n1");
      try (var client = nodes.client("n2").build()) {
        client.replication().promote("n2", DataLoss.ACCEPT);
        client.kv().put("key", "new");
      }
      nodes.stop("n2");

      nodes.set("replication.on_promotion", "echo $QUORATE_NODE >>" + root.resolve("hooks"));
      nodes.start("n1");
      assertUnconfirmed(nodes);
      assertEquals(List.of(), hooks());

      nodes.start("n2");
      try (var client = nodes.client("n2").build()) {
        assertEquals(Optional.of("new"), client.kv().get("key").valueString());
      }
      // The on_promotion hook runs once when n2 is confirmed as the primary, and may run again
      // when n1 rejoins.
      soon().until(() -> !hooks().isEmpty());
      assertFalse(hooks().contains("n1"));
    }
  }

  @Test
  void operatorCanOverrideEpochConfirmation() throws Exception {
    try (var nodes = new ReplicatedNodes(root, "semi-sync", 2)) {
      nodes.startAll();
      List.of("n2", "n1").forEach(nodes::stop);
      nodes.start("n1");
      assertUnconfirmed(nodes);

      try (var client = nodes.client("n1").build()) {
        client.replication().promote("n1", DataLoss.ACCEPT);
        client.kv().put("key", "alone");
      }
      assertTrue(nodes.readyz("n1").startsWith("200"));
    }
  }

  @Test
  void onPromotionIsTerminatedByADemotionAndRepeatedWhenAFormerPrimaryReturns() throws Exception {
    try (var nodes = new ReplicatedNodes(root, "semi-sync", 2)) {
      var log = root.resolve("hooks");
      var pid = root.resolve("pid");
      nodes.set(
          "replication.on_promotion",
          "echo up $QUORATE_NODE $QUORATE_EPOCH >>%s; [ $QUORATE_EPOCH != 1 ] || { sleep 25 & echo $! >%s; wait; }"
              .formatted(log, pid));
      nodes.startAll();
      soon().until(() -> Files.exists(pid) && Files.readString(pid).endsWith("\n"));
      var slowHook = ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).orElseThrow();
      try (var client = nodes.client("n1").build()) {
        client.replication().promote("n2");
        // Detect that the hook's process was killed by its empty command line, which works even if
        // the parent has not reaped the process yet.
        soon().atMost(Duration.ofSeconds(10)).until(() -> slowHook.info().command().isEmpty());
        soon().until(() -> hooks().contains("up n2 2"));
        nodes.awaitHealthy("n2");
        client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("key", "value");
      }
      nodes.stop("n2");
      try (var client = nodes.client("n1").build()) {
        client.replication().promote("n1", DataLoss.ACCEPT);
      }
      soon().until(() -> hooks().contains("up n1 3"));

      nodes.start("n2");
      soon().until(() -> hooks().stream().filter("up n1 3"::equals).count() == 2);
    }
  }

  private static void assertUnconfirmed(ReplicatedNodes nodes) throws Exception {
    var readiness = nodes.readyz("n1");
    assertTrue(readiness.startsWith("503"), readiness);
    assertNamesReplicaAndOverride(readiness);
    try (var client = nodes.client("n1").build()) {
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
    soon()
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
