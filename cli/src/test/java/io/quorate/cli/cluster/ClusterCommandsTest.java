package io.quorate.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterCommandsTest {
  private final FakeCluster cluster = new FakeCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private CliResult runOk(String... args) {
    var result = cluster.run(args);
    assertEquals(ExitCode.OK, result.code(), result::toString);
    return result;
  }

  @Test
  void statusDrawsTheTopology() {
    var out = runOk("status").out();
    assertTrue(out.contains("term 3, leader n1"), out);
    assertTrue(out.contains("writable, 1 more voter may fail"), out);
    assertTrue(out.contains("\nn1     leader"), out);
    assertTrue(out.contains("\n├─ n2  follower"), out);
    assertTrue(out.contains("\n└─ n3  follower"), out);
    assertTrue(out.contains("2, 12ms"), out);
  }

  @Test
  void statusShowsDataSizesAndOnlyConfiguredRegions() {
    var out = runOk("status").out();
    assertTrue(out.matches("(?s).*ADDRESS +TERM +APPLIED +LAG +DATA .* 1[.]5 MiB .*"), out);
    cluster.admin().setRegion("eu-west");
    out = runOk("status").out();
    assertTrue(out.matches("(?s).*ADDRESS +REGION +TERM.* eu-west .*"), out);
  }

  @Test
  void anUnreachableNodeFailsOnlyWithTheCheckOption() {
    runOk("status", "--check");
    cluster.admin().disconnect("n2");
    var out = runOk("status").out();
    assertTrue(out.matches("(?s).*n2  - +unreachable +\\S+ +3 +0 +- +1.5 MiB .*"), out);
    assertEquals(ExitCode.UNHEALTHY, cluster.run("status", "--check").code());
  }

  @Test
  void statusJsonHasTheDocumentedFields() {
    var status = JsonDocument.of(runOk("status", "-o", "json").out());
    var cluster = "cluster mode epoch term leader commit_index failure_tolerance writable nodes";
    for (var name : cluster.split(" ", -1)) status.get(name);
    var node =
        "id address role voter state reachable term applied_index durable_index"
            + " lag_entries lag_ms version";
    for (var name : node.split(" ", -1)) status.get("nodes.0." + name);
  }

  @Test
  void exitsWith3IfTheClusterIsNotWritable() {
    cluster.admin().loseQuorum();
    var table = cluster.run("status");
    assertEquals(ExitCode.UNHEALTHY, table.code(), table::toString);
    assertTrue(table.out().contains("NOT WRITABLE: no leader"), table::toString);
    assertTrue(table.out().contains("unreachable"), table::toString);
    var json = cluster.run("status", "-o", "json");
    assertEquals(ExitCode.UNHEALTHY, json.code());
    assertTrue(json.out().contains("\"leader\":\"\""), json::toString);
  }

  @Test
  void leaderCommandsChangeTheLeader() {
    assertEquals(
        "n1 stepped down, and n2 is now the leader in term 4. Writes were unavailable for at most"
            + " 42 ms.\n",
        runOk("leader", "step-down").out());
    var json = JsonDocument.of(runOk("leader", "step-down", "--to", "n3", "-o", "json").out());
    assertEquals(List.of("n2", "n3"), List.of(json.get("from"), json.get("to")));
    assertEquals(42L, json.get("unavailable_ms"));
    assertEquals(
        """
        n3, the leader in term 5, ignores its peers for 5s.
        n1 won the election in term 6. Writes were unavailable for 20 ms.
        """,
        runOk("leader", "elect").out());
    assertEquals(
        "{\"from\":\"n1\",\"to\":\"n2\",\"term\":7,\"unavailable_ms\":20}\n",
        runOk("leader", "elect", "-o", "json").out());
  }

  @Test
  void leaderHistorySaysIfItMayLackTheLatestElection() {
    assertEquals("", runOk("leader", "history").err());
    cluster.admin().setTerm(4);
    var err = runOk("leader", "history").err();
    assertTrue(err.contains("lacks the election of n1 in term 4"), err);
    cluster.admin().loseQuorum();
    assertTrue(runOk("leader", "history").err().contains("may be incomplete"));
  }

  @Test
  void exitsWith1ForAnUnknownNode() {
    var result = cluster.run("leader", "step-down", "--to", "n9");
    assertEquals(ExitCode.FAILED, result.code(), result::toString);
    assertTrue(result.err().contains("n9"), result::toString);
  }

  @Test
  void leaderHistoryShowsCauseAndDowntime() {
    var json = JsonDocument.of(runOk("leader", "history", "-o", "json").out());
    assertEquals(1_750_000_000_000L, json.get("elections.0.time_ms"));
    assertEquals("the process of n3 ended", json.get("elections.0.cause"));
    assertEquals(95L, json.get("elections.0.unavailable_ms"));
    var explained = runOk("leader", "history", "--explain").out();
    assertTrue(explained.contains("n1 became leader, replacing n3"), explained);
    assertTrue(explained.contains("writes were unavailable for 95ms"), explained);
    assertTrue(explained.contains("Measured: process_exit. "), explained);
    assertTrue(explained.contains("elected after 80ms by 2 votes"), explained);
    assertTrue(explained.contains("inherited and committed 4 log entries"), explained);
    assertTrue(explained.contains("has not reported its unacknowledged entries"), explained);
  }

  @Test
  void okToStopExitsWith0Or5() {
    assertEquals(ExitCode.OK, runOk("node", "ok-to-stop", "n3").code());
    var no = cluster.run("node", "ok-to-stop", "n1", "-o", "json");
    assertEquals(ExitCode.REFUSED, no.code(), no::toString);
    assertTrue(no.out().contains("\"ok\":false"), no::toString);
    assertTrue(cluster.run("node", "ok-to-stop", "n1").out().contains("writes stop"));
  }

  @Test
  void scrubWaitsAndListsDifferences() {
    var found = cluster.run("scrub");
    assertEquals(ExitCode.FAILED, found.code(), found::toString);
    assertTrue(
        found.out().contains("user:1  n2        n1, n3 | n2  absent on n2"), found::toString);
    var json = JsonDocument.of(cluster.run("scrub", "--last", "-o", "json").out());
    assertEquals("mismatch", json.get("result"));
    assertEquals(3L, json.get("keys"));
    assertEquals("user:1", json.get("differences.0.key"));
    assertEquals("n2", json.get("differences.0.divergent.0"));
  }

  @Test
  void addsAndRemovesNodes() {
    assertTrue(
        runOk("node", "add", "h:7430", "--as", "learner").out().startsWith("learner at h:7430"));
    var rejected = cluster.run("node", "remove", "n2");
    assertEquals(ExitCode.REFUSED, rejected.code(), rejected::toString);
    assertTrue(rejected.err().contains("leaves no quorum"), rejected::toString);
    runOk("node", "remove", "n2", "--force");
  }

  @Test
  void textShowsEpochAndTermWhileJsonKeepsTheRawTerm() {
    cluster.admin().setTerm(1_995_200_000_000L);
    for (var line :
        new String[] {"leader step-down", "status", "leader history", "leader history --explain"}) {
      var out = runOk(line.split(" ", -1)).out();
      assertTrue(out.contains("epoch 2, term 1"), out);
      assertFalse(out.contains("1995200000001"), out);
    }
    assertTrue(runOk("status", "-o", "json").out().contains("\"term\":1995200000001"));
  }

  @Test
  void steppingDownToTheLeaderChangesNothing() {
    assertEquals(
        "n1 is already the leader in term 3.\n", runOk("leader", "step-down", "--to", "n1").out());
  }

  @Test
  void anUnknownNumberOfWritesAtRiskIsNotShownAsZero() {
    cluster.admin().reportUnknownRisk();
    var out = runOk("status").out();
    assertTrue(out.contains("at risk: no other node has confirmed"), out);
  }

  @Test
  void listsTheMembers() {
    var out = runOk("status").out();
    assertTrue(out.matches("(?s).*n1 +leader +running +" + cluster.address(0) + ".*"), out);
    var json = JsonDocument.of(runOk("status", "-o", "json").out());
    assertEquals("follower", json.get("nodes.2.role"));
  }

  @Test
  void membershipRequestsNameTheirSender() {
    assertTrue(runOk("node", "add", "h:1").out().startsWith("voter at h:1 by quorate-cli"));
    assertTrue(runOk("node", "drain", "n1").out().startsWith("drained by quorate-cli"));
  }

  @Test
  void undrainCancelsADrain() {
    assertTrue(runOk("node", "undrain", "n1").out().startsWith("undrained"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain", "undrain"})
  @Timeout(20)
  void drainAndUndrainUseTheGlobalTimeout(String verb) {
    runOk("node", verb, "n1");
    long timeoutMs = cluster.admin().drainTimeoutMs();
    assertTrue(timeoutMs > 300 && timeoutMs <= 5_000, "the default is 5 s; found " + timeoutMs);
    cluster.admin().ignoreDrains();
    var result = cluster.run("node", verb, "n1", "--timeout", "300ms");
    assertNotEquals(ExitCode.OK, result.code(), result::toString);
  }
}
