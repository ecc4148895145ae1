package io.quorate.cli.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.JsonDocument;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationMode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplicationCommandsTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void laggingReplicaFailsOnlyWithTheCheckOption() {
    var check = new String[] {"replication", "status", "--check"};
    assertEquals(ExitCode.OK, cluster.run(check).code());
    cluster.admin().lag("n3");
    var result = cluster.run(check);
    assertEquals(ExitCode.UNHEALTHY, result.code(), result::toString);
    assertTrue(result.out().contains("n3       Lagging"), result::toString);
    assertEquals(ExitCode.OK, cluster.run("replication", "status").code());
  }

  @Test
  void unreachableReplicaDoesNotCountAsConnected() {
    cluster.admin().disconnect("n2");
    assertEquals(ExitCode.UNHEALTHY, cluster.run("replication", "status", "--check").code());
    var status = JsonDocument.of(cluster.run("replication", "status", "-o", "json").out());
    assertEquals("1", String.valueOf(status.get("summary.connected_replicas")));
  }

  @Test
  void aLaggingReplicaCountsAsConnected() {
    cluster.admin().lag("n3");
    var status = JsonDocument.of(cluster.run("replication", "status", "-o", "json").out());
    assertEquals("2", String.valueOf(status.get("summary.connected_replicas")));
  }

  @Test
  void statusReportsALeaderThatOnlyTheClientCanReach() {
    cluster.admin().isolate("n1");
    var result = cluster.run("status");
    assertEquals(ExitCode.OK, result.code(), result::toString);
    assertTrue(
        result.out().contains("n1 answers and accepts writes, but n2, n3 cannot reach it"),
        result::toString);
    assertTrue(result.out().contains("n2 answers, but n1 cannot reach it"), result::toString);
    var status = JsonDocument.of(cluster.run("status", "-o", "json").out());
    assertEquals("n1", status.get("leader"));
    assertEquals("isolated", status.get("nodes.1.state"));
  }

  @Test
  void jsonHasTheFieldsOfTheHttpApi() {
    var replicas = JsonDocument.of(cluster.run("replication", "status", "-o", "json").out());
    assertEquals("n1", replicas.get("primary"));
    assertEquals("connected", replicas.get("replicas.0.replica_state"));
    assertEquals(2L, replicas.get("summary.connected_replicas"));
    assertTrue(cluster.run("replication", "status", "--stats").out().contains("bytes_sent"));
  }

  @Test
  void statusExitsWith3WithoutAPrimary() {
    cluster.admin().loseQuorum();
    var result = cluster.run("replication", "status");
    assertEquals(ExitCode.UNHEALTHY, result.code());
    assertTrue(result.out().contains("NO PRIMARY: no leader"), result::toString);
  }

  @Test
  void configureSendsTheSettingsToTheNode() {
    var result =
        cluster.run(
            "replication configure ADDRESS --role replica --primary 10.0.0.1:7400 --heartbeat 5s"
                .replace("ADDRESS", cluster.address(1))
                .split(" ", -1));
    assertEquals(ExitCode.OK, result.code(), result::toString);
    assertEquals("replica of 10.0.0.1:7400, heartbeat 5 s" + System.lineSeparator(), result.out());
  }

  @Test
  void configureRejectsAnInvalidRole() {
    var result = cluster.run("replication", "configure", cluster.address(1), "--role", "master");
    assertEquals(ExitCode.USAGE, result.code());
    assertTrue(result.err().contains("--role"), result::toString);
  }

  @Test
  void aStandbyReceivesNoReads() {
    cluster.admin().makeStandby("n3");
    var table = cluster.run("replication", "status").out();
    assertTrue(table.matches("(?s).*n2 +Connected +yes .*n3 +Connected +no .*"), table);
    var json = JsonDocument.of(cluster.run("replication", "status", "-o", "json").out());
    assertEquals(0L, json.get("replicas.1.read_weight"));
    var status = cluster.run("status").out();
    assertTrue(status.contains("standbys: n2 (hot), n3 (warm)\n"), status);
    var nodes = JsonDocument.of(cluster.run("status", "-o", "json").out());
    assertEquals("warm", String.valueOf(nodes.get("nodes.2.standby")));
  }

  @Test
  void onlyPrimaryReplicaModesCanBeSet() {
    for (var mode : List.of("async", "semi-sync", "sync")) {
      assertEquals("mode " + mode + ".\n", cluster.run("replication", "mode", mode).out());
    }
    assertEquals(ExitCode.USAGE, cluster.run("replication", "mode", "consensus").code());
    try (var client = QuorateClient.builder().endpoints(cluster.address(0)).build()) {
      assertThrows(
          IllegalArgumentException.class,
          () -> client.replication().setMode(ReplicationMode.CONSENSUS));
    }
  }
}
