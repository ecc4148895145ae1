package io.quorate.e2e.replication;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClusterStatus;
import io.quorate.client.Consistency;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicaState;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.ReplicatedNodes;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests changing the replication mode, and how the status reports the mode and the replicas. */
@Tag("integration")
@Timeout(120)
class ReplicationModeTest {
  private static final String PUT = "{\"key\":\"k\",\"value\":\"v\"}";

  private final HttpClient http = HttpClient.newHttpClient();
  @TempDir private Path directory;
  private @Nullable ReplicatedNodes cluster;

  private ReplicatedNodes nodes() {
    return Objects.requireNonNull(cluster);
  }

  private QuorateClient start(String mode, int count, String... settings) {
    cluster = new ReplicatedNodes(directory, mode, count);
    for (var i = 0; i < settings.length; i += 2) nodes().set(settings[i], settings[i + 1]);
    nodes().startAll();
    return nodes().client("n1").build();
  }

  /** Starts a cluster with election timeouts long enough to tolerate stalls of the test machine. */
  private QuorateClient startWithStableLeader(String mode, int count, String... settings) {
    var all = new ArrayList<>(List.of(settings));
    all.addAll(List.of("raft.election_timeout_min", "3s", "raft.election_timeout_max", "4s"));
    return start(mode, count, all.toArray(String[]::new));
  }

  @AfterEach
  void close() {
    http.close();
    nodes().close();
  }

  @Test
  void modeChangeOverridesTheConfigurationAndSurvivesARestart() throws Exception {
    try (var client = start("async", 2)) {
      soon()
          .untilAsserted(
              () -> assertEquals(List.of(), client.admin().status().health().warnings()));
      assertResponse(409, "needs 2", post("n2", "/replication/mode", mode("sync", 2)));
      assertResponse(400, "semi-sync", post("n2", "/replication/mode", "{\"mode\":\"fast\"}"));
      assertResponse(200, "sync", post("n2", "/replication/mode", mode("sync", 1)));
      assertEquals(2, client.kv().put("k", "v").write().acknowledgedBy().size());

      nodes().stop("n1");
      nodes().start("n1");
      nodes().awaitHealthy("n1");
      soon()
          .untilAsserted(
              () -> {
                var status = client.admin().status();
                assertEquals("n1 sync", status.leader().orElse("") + " " + mode(status));
                assertContains(
                    status.health().warnings(),
                    "n1, n2: replication.mode",
                    "replication mode async");
              });

      nodes().stop("n2");
      assertResponse(409, "accept-loss", post("n1", "/replication/mode", "{\"mode\":\"async\"}"));
      assertResponse(
          200,
          "async",
          post("n1", "/replication/mode", "{\"mode\":\"async\",\"accept_loss\":true}"));
      assertEquals(List.of("n1"), client.kv().put("k", "w").write().acknowledgedBy());
    }
  }

  @Test
  void warnsAboutSettingsThatAreNotInEffectAfterAPromotion() {
    try (var client = start("async", 2)) {
      client.replication().promote("n2");
      nodes().stop("n1");
      nodes().set("replication.mode", "sync");
      nodes().set("replication.sync_quorum", "2");
      nodes().set("replication.auto_failover", "true");
      nodes().set("session.ttl", "17s");
      nodes().start("n1");
      soon()
          .untilAsserted(
              () ->
                  assertContains(
                      client.admin().status().health().warnings(),
                      "quorate replication mode sync --sync-quorum 2",
                      "quorate replication auto-failover on",
                      "quorate switchover n1",
                      "session.ttl"));
    }
  }

  @Test
  void syncWithAutomaticFailoverHidesAndRejectsWritesThatLackTheQuorum() throws Exception {
    try (var client = startWithStableLeader("sync", 3, "replication.sync_quorum", "2")) {
      client.replication().setAutoFailover(true);
      client.admin().transferLeadership("n1", Duration.ofSeconds(20));
      client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("before", "1");
      var tolerance = client.admin().status().health().failureTolerance();

      nodes().stop("n3");
      // The leader has not yet detected that n3 is down, so it usually still accepts this write
      // and commits it on n1 and n2.
      var local = client.kv().withWriteConcern(WriteConcern.parse("local"));
      var failure =
          assertThrows(
              QuorateException.class,
              () -> local.withTimeout(Duration.ofSeconds(3)).put("pending", "1"));
      soon().until(() -> get("n1", "/writable").statusCode() == 503);
      assertEquals(0, tolerance);
      assertResponse(503, "n3 cannot be reached", post("n1", "/kv/set", PUT));
      assertContains(client.admin().status().health().reason().orElse(""), "n3 cannot be reached");
      assertEquals("sync", mode(client.admin().status()));
      for (var name : List.of("n1", "n2")) {
        assertResponse(404, "", get(name, "/kv/get/pending?consistency=eventual"));
        assertResponse(404, "", get(name, "/kv/get/pending"));
        assertResponse(200, "1", get(name, "/kv/get/before"));
      }

      // The earlier write still lacks its write quorum, which blocks the state machine. A
      // replacement for n3 must be able to join nevertheless.
      DurableFiles.deleteTree(directory.resolve("n3"));
      nodes().set("replication.auto_failover", "true");
      nodes().start("n3");
      client.kv().put("after", "1");
      if (failure.outcome() == Outcome.UNKNOWN) {
        var read = client.kv().withConsistency(Consistency.LINEARIZABLE).get("pending");
        assertTrue(read.valueString().isPresent());
      }
      soon().until(() -> voters(client.admin().status()) == 3);
      // The cluster status lists the new voter before the membership change is committed, so wait
      // for a write to be applied on all nodes.
      client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("joined", "1");

      // Acknowledged writes stay readable after a failover, and the cluster can still switch to a
      // weaker replication mode.
      nodes().stop("n1");
      assertEquals("1", client.kv().get("after").valueString().orElseThrow());
      assertResponse(200, "semi-sync", post("n2", "/replication/mode", "{\"mode\":\"semi-sync\"}"));
      assertResponse(200, "", post("n2", "/kv/set", PUT));
      assertEquals("semi-sync", mode(client.admin().status()));
    }
  }

  private static long voters(ClusterStatus status) {
    return status.nodes().stream().filter(node -> node.voter() && node.reachable()).count();
  }

  @Test
  void aNewLeaderKeepsTheModeWithWhichTheClusterStarted() throws Exception {
    cluster = new ReplicatedNodes(directory, "sync", 3);
    nodes().set("replication.auto_failover", "true");
    nodes().set("replication.sync_quorum", "2");
    nodes().start("n1");
    nodes().set("replication.mode", "async");
    nodes().set("replication.sync_quorum", "1");
    nodes().start("n2");
    nodes().start("n3");
    try (var client = nodes().client("n2").build()) {
      soon().until(() -> voters(client.admin().status()) == 3);
      client.kv().put("before", "1");
      nodes().stop("n1");
      soon().until(() -> !client.admin().status().leader().orElse("n1").equals("n1"));
      var rejected = post("n2", "/kv/set", PUT);
      assertNotEquals(200, rejected.statusCode(), rejected.body());

      // After this restart, no node is configured with the cluster's mode.
      nodes().start("n1");
      assertEquals(3, client.kv().put("after", "1").write().acknowledgedBy().size());
      soon()
          .untilAsserted(
              () ->
                  assertContains(
                      client.admin().status().health().warnings(),
                      "n1, n2, n3: replication.mode is async in the configuration, but sync is in"
                          + " effect"));

      client.replication().setAutoFailover(false);
      soon().until(() -> mode(client.admin().status()), "sync"::equals);
    }
  }

  @Test
  void replicaAcceptsTheReplicaRoleUnderAutomaticFailover() throws Exception {
    try (var client = startWithStableLeader("semi-sync", 2)) {
      client.replication().setAutoFailover(true);
      client.admin().transferLeadership("n1", Duration.ofSeconds(20));
      var body =
          "{\"role\":\"replica\",\"master_address\":\"%s\"}".formatted(nodes().address("n1"));
      soon()
          .untilAsserted(
              () -> assertResponse(200, "Replica", post("n2", "/replication/configure", body)));
    }
  }

  @Test
  void stoppedReplicaIsReportedAsDisconnectedByEveryApi() throws Exception {
    try (var client = start("async", 2)) {
      nodes().stop("n2");
      // The stopped replica must be detected quickly. A replica that was merely unresponsive would
      // be detected only after replication.replica_timeout (60 s).
      soon()
          .until(
              () -> client.replication().replicas().getFirst().progress().state(),
              ReplicaState.DISCONNECTED::equals);
      assertEquals(0, client.replication().status().connectedReplicas());
      assertResponse(200, "\"connected_replicas\":0", get("n1", "/replication/status"));
      assertResponse(200, "\"Disconnected\"", get("n1", "/replication/replicas"));
      assertResponse(200, "\"disconnected\"", get("n1", "/admin/replication/status"));
      assertTrue(
          get("n1", "/metrics")
              .body()
              .lines()
              .anyMatch(line -> line.matches("quorate_replication_connected\\{.*} 0.0")));

      nodes().start("n2");
      soon().until(() -> client.replication().status().connectedReplicas() == 1);
    }
  }

  @Test
  void replicaWithoutAPrimaryAdvisesAPromotion() throws Exception {
    var advice = "quorate failover --dry-run";
    try (var client = start("semi-sync", 2)) {
      client.kv().put("k", "v");
      nodes().stop("n1");
      assertContains(client.admin().status().health().reason().orElse(""), advice);
      soon().untilAsserted(() -> assertResponse(503, advice, post("n2", "/kv/set", PUT)));
      // Retry until the error message suggests a remedy. If the read's last attempt reaches the
      // deadline, the error reports only a timeout.
      soon().untilAsserted(() -> assertContains(get("n2", "/kv/get/k").body(), advice));
      soon().untilAsserted(() -> assertResponse(503, advice, get("n2", "/readyz")));
      assertResponse(409, advice, post("n2", "/replication/mode", "{\"mode\":\"async\"}"));
    }
  }

  @Test
  void configuringAReplicaAsPrimaryAdvisesAPromotionInsteadOfAWipe() throws Exception {
    try (var _ = start("async", 2)) {
      var rejection = post("n2", "/replication/configure", "{\"role\":\"master\"}");
      assertResponse(400, "POST /replication/promote", rejection);
      assertFalse(rejection.body().contains("empty"), rejection.body());
    }
  }

  private static String mode(ClusterStatus status) {
    return status.replication().mode().toString();
  }

  private static String mode(String mode, int syncQuorum) {
    return "{\"mode\":\"%s\",\"sync_quorum\":%d}".formatted(mode, syncQuorum);
  }

  private static void assertContains(Object actual, String... parts) {
    for (var part : parts) {
      assertTrue(actual.toString().contains(part), () -> "expected \"" + part + "\" in " + actual);
    }
  }

  private static void assertResponse(int status, String part, HttpResponse<String> response) {
    assertEquals(status, response.statusCode(), response.body());
    assertContains(response.body(), part);
  }

  private HttpResponse<String> get(String node, String path)
      throws IOException, InterruptedException {
    return http.send(request(node, path).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> post(String node, String path, String json)
      throws IOException, InterruptedException {
    var request =
        request(node, path)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String node, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + nodes().httpAddress(node) + path));
  }
}
