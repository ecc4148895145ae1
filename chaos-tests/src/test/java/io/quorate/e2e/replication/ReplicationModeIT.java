package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.addPrimary;
import static io.quorate.e2e.replication.Replicas.addReplica;
import static io.quorate.e2e.replication.Replicas.awaitInSync;
import static io.quorate.e2e.replication.Replicas.startPrimaryAnd;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.Consistency;
import io.quorate.client.LockLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicaState;
import io.quorate.client.ResyncStatus;
import io.quorate.client.WriteConcern;
import io.quorate.store.StateDirectory;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests changing the replication mode, and how the status reports the mode and the replicas. */
@Timeout(120)
class ReplicationModeIT {
  private static final String PUT = "{\"key\":\"k\",\"value\":\"v\"}";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.create(Cluster.named("replication-mode").inProcess().nodes(0));
  private final ClusterNode n1 = addPrimary(cluster);
  private final ClusterNode n2 = addReplica(cluster, "n2", n1);
  private final ClusterNode n3 = addReplica(cluster, "n3", n1);
  @AutoClose private final QuorateClient client = n1.clientBuilder().build();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();

  private void start(String mode, String... replicas) {
    cluster.set("replication.mode", mode);
    startPrimaryAnd(cluster, replicas);
  }

  /** Starts a cluster with election timeouts long enough to tolerate stalls of the test machine. */
  private void startWithStableLeader(String mode, String... replicas) {
    cluster.set("raft.election_timeout_min", "3s");
    cluster.set("raft.election_timeout_max", "4s");
    start(mode, replicas);
  }

  @Test
  void modeChangeOverridesTheConfigurationAndSurvivesARestart() throws Exception {
    start("async", "n2");
    await()
        .untilAsserted(() -> assertEquals(List.of(), client.admin().status().health().warnings()));
    assertResponse(409, "needs 2", post(n2, "/replication/mode", mode("sync", 2)));
    assertResponse(400, "semi-sync", post(n2, "/replication/mode", "{\"mode\":\"fast\"}"));
    assertResponse(200, "sync", post(n2, "/replication/mode", mode("sync", 1)));
    assertEquals(2, client.kv().put("k", "v").write().acknowledgedBy().size());

    cluster.stop("n1");
    cluster.start("n1");
    awaitInSync(cluster, "n1");
    await()
        .untilAsserted(() -> {
          var status = client.admin().status();
          assertEquals("n1 sync", status.leader().orElse("") + " " + mode(status));
          assertContains(
              status.health().warnings(), "n1, n2: replication.mode", "replication mode async");
        });

    cluster.stop("n2");
    assertResponse(409, "accept-loss", post(n1, "/replication/mode", "{\"mode\":\"async\"}"));
    assertResponse(
        200, "async", post(n1, "/replication/mode", "{\"mode\":\"async\",\"accept_loss\":true}"));
    assertEquals(List.of("n1"), client.kv().put("k", "w").write().acknowledgedBy());
  }

  @Test
  void warnsAboutSettingsThatAreNotInEffectAfterAPromotion() {
    start("async", "n2");
    client.replication().promote("n2");
    cluster.stop("n1");
    cluster.set("replication.mode", "sync");
    cluster.set("replication.sync_quorum", "2");
    cluster.set("replication.auto_failover", "true");
    cluster.set("session.ttl", "17s");
    cluster.start("n1");
    await()
        .untilAsserted(() ->
            assertContains(
                client.admin().status().health().warnings(),
                "quorate replication mode sync --sync-quorum 2",
                "quorate replication auto-failover on",
                "quorate leader step-down --to n1",
                "session.ttl"));
  }

  @Test
  void syncWithAutomaticFailoverHidesAndRejectsWritesThatLackTheQuorum() throws Exception {
    cluster.set("replication.sync_quorum", "2");
    startWithStableLeader("sync", "n2", "n3");
    client.replication().setAutoFailover(true);
    client.admin().transferLeadership("n1", Duration.ofSeconds(20));
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("before", "1");
    var tolerance = client.admin().status().health().failureTolerance();

    cluster.stop("n3");
    // The leader has not yet detected that n3 is down, so it usually still accepts this write
    // and commits it on n1 and n2.
    var local = client.kv().withWriteConcern(WriteConcern.parse("local"));
    var failure =
        assertThrows(
            QuorateException.class,
            () -> local.withTimeout(Duration.ofSeconds(3)).put("pending", "1"));
    await().until(() -> get(n1, "/writable").statusCode() == 503);
    assertEquals(0, tolerance);
    assertResponse(503, "n3 cannot be reached", post(n1, "/kv/set", PUT));
    assertContains(client.admin().status().health().reason().orElse(""), "n3 cannot be reached");
    assertEquals("sync", mode(client.admin().status()));
    for (var node : List.of(n1, n2)) {
      assertResponse(404, "", get(node, "/kv/get/pending?consistency=eventual"));
      assertResponse(404, "", get(node, "/kv/get/pending"));
      assertResponse(200, "1", get(node, "/kv/get/before"));
    }

    // The earlier write still lacks its write quorum, which blocks the state machine. A
    // replacement for n3 must be able to join nevertheless.
    n3.wipe();
    cluster.set("replication.auto_failover", "true");
    cluster.start("n3");
    client.kv().put("after", "1");
    if (failure.outcome() == Outcome.UNKNOWN) {
      var read = client.kv().withConsistency(Consistency.LINEARIZABLE).get("pending");
      assertTrue(read.valueString().isPresent());
    }
    await().until(() -> voters(client.admin().status()) == 3);
    // The cluster status lists the new voter before the membership change is committed, so wait
    // for a write to be applied on all nodes.
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("joined", "1");

    // Acknowledged writes stay readable after a failover, and the cluster can still switch to a
    // weaker replication mode.
    cluster.stop("n1");
    assertEquals("1", client.kv().get("after").valueString().orElseThrow());
    assertResponse(200, "semi-sync", post(n2, "/replication/mode", "{\"mode\":\"semi-sync\"}"));
    assertResponse(200, "", post(n2, "/kv/set", PUT));
    assertEquals("semi-sync", mode(client.admin().status()));
  }

  private static long voters(ClusterStatus status) {
    return status.nodes().stream().filter(node -> node.voter() && node.reachable()).count();
  }

  @Test
  void aNewLeaderKeepsTheModeWithWhichTheClusterStarted() throws Exception {
    cluster.set("replication.mode", "sync");
    cluster.set("replication.auto_failover", "true");
    cluster.set("replication.sync_quorum", "2");
    cluster.start("n1");
    cluster.set("replication.mode", "async");
    cluster.set("replication.sync_quorum", "1");
    cluster.start("n2", "n3");
    await().until(() -> voters(n2.client().admin().status()) == 3);
    n2.client().kv().put("before", "1");
    cluster.stop("n1");
    await().until(() -> !n2.client().admin().status().leader().orElse("n1").equals("n1"));
    var rejected = post(n2, "/kv/set", PUT);
    assertNotEquals(200, rejected.statusCode(), rejected.body());

    // After this restart, no node is configured with the cluster's mode.
    cluster.start("n1");
    assertEquals(3, n2.client().kv().put("after", "1").write().acknowledgedBy().size());
    await()
        .untilAsserted(() ->
            assertContains(
                n2.client().admin().status().health().warnings(),
                "n1, n2, n3: replication.mode is async in the configuration, but sync is in"
                    + " effect"));

    n2.client().replication().setAutoFailover(false);
    await().until(() -> mode(n2.client().admin().status()), "sync"::equals);
  }

  @Test
  void replicaAcceptsTheReplicaRoleUnderAutomaticFailover() throws Exception {
    startWithStableLeader("semi-sync", "n2");
    client.replication().setAutoFailover(true);
    client.admin().transferLeadership("n1", Duration.ofSeconds(20));
    var body = "{\"role\":\"replica\",\"master_address\":\"%s\"}".formatted(n1.address());
    await()
        .untilAsserted(
            () -> assertResponse(200, "Replica", post(n2, "/replication/configure", body)));
  }

  @Test
  void aPromotionTransfersLeadershipUnderAutomaticFailover() throws Exception {
    cluster.set("replication.auto_failover", "true");
    cluster.set("raft.election_timeout_min", "3s");
    cluster.set("raft.election_timeout_max", "4s");
    cluster.start("n1");
    cluster.start("n2");
    await().until(() -> voters(client.admin().status()) == 2);
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
    long epoch = client.admin().status().epoch();
    var replication = client.replication();
    assertContains(replication.planPromotion().message(), "n2 will replace n1");
    var _ = client.admin().drainNode("n2");
    assertResponse(409, "node undrain n2", post(n2, "/replication/promote", "{\"plan\":true}"));
    assertResponse(409, "drain", post(n2, "/replication/promote", "{}"));
    var _ = client.admin().undrainNode("n2");

    assertResponse(
        200, "\"from\":\"n1\",\"to\":\"n2\",\"done\":true", post(n2, "/replication/promote", "{}"));
    assertResponse(200, "\"role\":\"master\"", get(n2, "/replication/status"));
    assertContains(replication.promote(n2.address()).message(), "n2 is already the leader");
    assertResponse(
        409, "already has one", post(n2, "/v1/replication/promote", "{\"accept_loss\":true}"));
    assertEquals("n1", replication.promote().to());
    assertEquals(epoch, client.admin().status().epoch());
  }

  @Test
  void configureAcceptsTheRolesThatAPromotionAssigned() throws Exception {
    start("async", "n2");
    client.kv().put("k", "v");
    client.replication().promote("n2");
    var master = "{\"role\":\"master\",\"log_size\":5000}";
    assertResponse(200, "Master", post(n2, "/replication/configure", master));
    var replica = "{\"role\":\"replica\",\"master_address\":\"%s\"}".formatted(n2.address());
    assertResponse(200, "Replica", post(n1, "/replication/configure", replica));
    cluster.stop("n1", "n2");
    cluster.start("n1", "n2");
    assertEquals(2, client.kv().put("k", "w").version());
    assertContains(get(n2, "/replication/status").body(), "\"role\":\"master\"", "log_size\":5000");
  }

  @Test
  void stoppedReplicaIsReportedAsDisconnectedByEveryApi() throws Exception {
    start("async", "n2");
    cluster.stop("n2");
    // The stopped replica must be detected quickly. A replica that was merely unresponsive would
    // be detected only after replication.replica_timeout (60 s).
    await()
        .until(
            () -> client.replication().status().replicas().getFirst().progress().state(),
            ReplicaState.DISCONNECTED::equals);
    assertEquals(0, client.replication().status().connectedReplicas());
    assertResponse(200, "\"connected_replicas\":0", get(n1, "/replication/status"));
    assertResponse(200, "\"Disconnected\"", get(n1, "/replication/replicas"));
    assertResponse(200, "\"disconnected\"", get(n1, "/admin/replication/status"));
    assertTrue(
        get(n1, "/metrics")
            .body()
            .lines()
            .anyMatch(line -> line.matches("quorate_replication_connected\\{.*} 0.0")));

    cluster.start("n2");
    await().until(() -> client.replication().status().connectedReplicas() == 1);
  }

  @Test
  void haltedReplicaIsReportedByEveryApiAndItsResyncCountsAsSent() throws Exception {
    var reason = "halted by a test";
    start("async", "n2");
    var value = new byte[500_000];
    TestSeed.random("incompressible").nextBytes(value);
    client.kv().put("k", value);
    cluster.awaitEqualDigests();
    cluster.stop("n2");
    cluster.allowErrors(reason);
    new StateDirectory(n2.group().resolve("state")).markUnusable(reason);
    n2.start();
    n2.awaitState(NodeStatus.State.HALTED);
    var replica =
        await()
            .until(
                () -> client.replication().status().replicas().getFirst(), NodeStatus::reachable);

    assertAll(
        () -> assertResponse(503, reason, get(n2, "/kv/get/k")),
        () -> assertResponse(503, reason, post(n2, "/kv/set", PUT)),
        () -> assertEquals("halted", replica.progress().state().toString()),
        () -> assertEquals("halted", n2.server().status().getReplicaState()),
        () -> assertEquals(Optional.empty(), replica.progress().catchUp()),
        () -> assertEquals(Optional.empty(), replica.progress().lag().time()),
        () -> assertFalse(replica.receivesReads()),
        () -> assertFalse(get(n1, "/v1/cluster").body().contains("\"keys\":0"), "keys"),
        () -> assertFalse(get(n2, "/replication/status").body().contains("offset\":0"), "offset"),
        () -> assertResponse(200, "\"connected_replicas\":0", get(n1, "/replication/status")),
        () -> assertContains(get(n1, "/replication/replicas").body(), "Disconnected", reason),
        () -> assertContains(get(n1, "/admin/replication/status").body(), "disconnected", reason),
        () -> assertEquals(0, metric(n2, "connected")),
        () ->
            await()
                .until(
                    () -> n1.server().status().getReplicas(0).getReplicaState(), "halted"::equals),
        () -> assertEquals(0, metric(n1, "connected")),
        this::assertResyncCountsAsSent);
  }

  private void assertResyncCountsAsSent() {
    var before = client.replication().status().stats().bytesSent();
    var _ = client.admin().startResync("n2");
    await().until(() -> client.admin().resyncStatus("n2").state(), ResyncStatus.State.DONE::equals);
    await().until(() -> client.replication().status().upToDate());
    var stats = client.replication().status().stats();
    assertAll(
        () -> assertTrue(stats.bytesSent() - before >= 500_000, before + ", then " + stats),
        () ->
            assertEquals(
                (double) stats.bytesReceived(), (double) (stats.bytesSent() - before), 50_000),
        () -> assertTrue(stats.snapshotBytes().orElse(0) >= 500_000, stats::toString),
        () -> assertEquals(1, n2.status().traffic().fullSyncs()));
  }

  @Test
  void partitionedReplicaExportsItsLagAndALostLockNamesTheMissingMajority() throws Exception {
    start("async", "n2");
    // The lag of a replica is unknown until the primary has reported it once.
    await().until(() -> n2.server().status().hasLagEntries());
    var loss = new CompletableFuture<LockLoss>();
    client.locks().withTtl(Duration.ofSeconds(3)).acquire("job").onLost(loss::complete);
    cluster.network().link("n1", "n2").hold();
    cluster.network().link("n2", "n1").hold();
    var message = loss.get().message();
    var status = await().until(() -> n2.server().status(), it -> !it.hasLagEntries());
    await()
        .until(
            () -> n1.server().status().getReplicas(0).getReplicaState(),
            state -> !state.equals("connected"));

    assertAll(
        () -> assertContains(message, "majority"),
        () -> assertEquals(-1, n1.server().status().getReplicas(0).getCatchUpMs()),
        () -> assertTrue(status.getLagMs() >= 1000, status::toString),
        () -> assertTrue(metric(n2, "lag_ms") >= status.getLagMs(), "the exported lag"),
        () -> assertEquals(Double.NaN, metric(n2, "lag_operations")),
        () -> assertFalse(get(n2, "/replication/stats").body().contains("operations_pending\":0")));
    cluster.network().heal();
  }

  private double metric(ClusterNode node, String name) throws IOException, InterruptedException {
    return get(node, "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("quorate_replication_" + name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findAny()
        .orElseThrow(() -> new AssertionError(node + " does not export " + name));
  }

  @Test
  void replicaWithoutAPrimaryAdvisesAPromotion() throws Exception {
    var advice = "quorate failover --dry-run";
    start("semi-sync", "n2");
    client.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
    cluster.stop("n1");
    assertContains(client.admin().status().health().reason().orElse(""), advice);
    await().untilAsserted(() -> assertResponse(503, advice, post(n2, "/kv/set", PUT)));
    // Retry until the error message suggests a remedy. If the read's last attempt reaches the
    // deadline, the error reports only a timeout.
    await()
        .untilAsserted(
            () -> assertContains(get(n2, "/kv/get/k").body(), advice, "?consistency=eventual"));
    assertResponse(200, "\"v\"", get(n2, "/kv/get/k?consistency=eventual"));
    await().untilAsserted(() -> assertResponse(503, advice, get(n2, "/readyz")));
    assertResponse(409, advice, post(n2, "/replication/mode", "{\"mode\":\"async\"}"));
    cluster.checkSafetyOnly();
  }

  @Test
  void configuringAReplicaAsPrimaryAdvisesAPromotionInsteadOfAWipe() throws Exception {
    start("async", "n2");
    var rejection = post(n2, "/replication/configure", "{\"role\":\"master\"}");
    assertResponse(400, "POST /replication/promote", rejection);
    assertFalse(rejection.body().contains("empty"), rejection.body());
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

  private HttpResponse<String> get(ClusterNode node, String path)
      throws IOException, InterruptedException {
    return http.send(request(node, path).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> post(ClusterNode node, String path, String json)
      throws IOException, InterruptedException {
    var request =
        request(node, path)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(ClusterNode node, String path) {
    return HttpRequest.newBuilder(cluster.security().uri(node, path));
  }
}
