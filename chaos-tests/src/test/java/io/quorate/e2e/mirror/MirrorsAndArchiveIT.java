package io.quorate.e2e.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.ArchiveStatus;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DataLoss;
import io.quorate.client.Document;
import io.quorate.client.KeyValue;
import io.quorate.client.MirrorStatus;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackException;
import io.quorate.client.ScanOptions;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.TestBackups;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what mirrors, the archive and a file-based replica make of events in the cluster. The
 * replica serves what a restore from the archive would contain.
 */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test starts its own kind of cluster.
class MirrorsAndArchiveIT {
  private static final WriteConcern ALL = WriteConcern.parse("all:applied");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path repository;
  private Cluster cluster;

  @Test
  void writesThatAForcedPromotionLostDisappearEverywhereAndAreReplayedFromAMirror()
      throws Exception {
    start(archiving().nodes(2).primary("async").set("change_log.operations", "1000"));
    startCascade("n1");
    await().until(() -> client("n1").replication().status().connectedReplicas() == 1);
    var kv = client("n1").kv();
    // Trim the change log, as in any cluster that has run for a while.
    var filler = client("n1").collection("filler");
    filler.create(CollectionOptions.documents());
    for (var round = 0; round < 5; round++) {
      filler.upsert(IntStream.range(0, 500).mapToObj(i -> Document.of("d" + i)).toList());
    }
    kv.withWriteConcern(ALL).put("a", "kept");
    cluster.stop("n2");
    try (var watch = client("m2").kv().watch("a").open()) {
      var lost = kv.put("a", "lost").revision();
      kv.put("b", "lost", PutOptions.defaults().withTtl(Duration.ofHours(1)));
      assertEquals(lost, next(watch).revision());
      assertEverywhere("n1", "a=lost", "b=lost");

      cluster.stop("n1");
      force("n2", client -> client.replication().promote("n2", DataLoss.ACCEPT).done());
      assertTrue(client("n2").kv().put("c", "new").revision() > lost);
      assertThrows(RolledBackException.class, () -> next(watch));
    }
    assertEverywhere("n2", "a=kept", "c=new");

    var rollback = client("m1").replication().rollbacks().getFirst();
    assertEquals("m1", rollback.node());
    assertEquals(List.of(), client("m1").replication().replay(rollback));
    assertEverywhere("n2", "a=lost", "b=lost", "c=new");
    assertTrue(client("m2").kv().get("b").kv().orElseThrow().ttl().isPresent());
  }

  @Test
  void aFailoverThroughAWitnessKeepsLocksWatchesExpiryAndIdempotencyKeys() throws Exception {
    start(archiving().nodes(2).primary("async").set("replication.auto_failover", "true"));
    cluster.addNode(
        "w", "replication.role=witness", "replication.primary_address=" + address("n1"));
    cluster.start("w");
    await().until(() -> client("n1").admin().status().health().failureTolerance() == 1);
    startCascade("w", "n1");
    cluster.stop("n2");

    var client = client("w");
    try (var lock = client.locks().withTtl(Duration.ofMinutes(10)).acquire("job");
        var watch = client("m2").kv().watch("k").open()) {
      var kv = client.kv();
      // A put is not tentative if the witness happens to store it before the leader replies.
      await()
          .until(() -> {
            kv.put("tentative", "earlier");
            return kv.put("tentative", "last").tentative();
          });
      assertEquals(Optional.of("last"), client("m2").kv().get("tentative").valueString());
      assertEquals(Optional.empty(), putOnce("n1").headers().firstValue("Idempotency-Replayed"));

      // Only the witness has the latest entries, so it must be elected before n2 can be.
      cluster.stop("n1");
      cluster.start("n2");
      assertEquals(Optional.of("true"), putOnce("n2").headers().firstValue("Idempotency-Replayed"));
      var put =
          kv.withWriteConcern(WriteConcern.COMMITTED)
              .put("k", "expires", PutOptions.defaults().withTtl(Duration.ofMillis(50)));

      assertEquals("once", next(watch).kv().orElseThrow().valueString());
      assertEquals(put.revision(), next(watch).revision());
      assertEquals(WatchEvent.Type.EXPIRE, next(watch).type());
      assertTrue(lock.isHeld());
      assertEquals(
          lock.fencingToken(), client("m2").locks().holder("job").orElseThrow().fencingToken());
    }
    assertEverywhere("n2", "tentative=last");
    assertEquals(1, mirror("m1").fullSyncs());
    assertEquals(1, mirror("m2").fullSyncs());
  }

  private HttpResponse<String> putOnce(String node) throws Exception {
    return send(
        request(node, "/v1/keys/k")
            .header("Idempotency-Key", "once")
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString("{\"value\":\"once\"}")));
  }

  @Test
  void mirrorsAndTheArchiveFollowARecovery() throws Exception {
    startThreeVotersAndStopTheThird();
    client("n1").kv().put("a", "lost");
    assertEverywhere("n1", "a=lost");

    recover();

    assertEverywhere("n3", "a=kept", "b=new");
  }

  @Test
  void aRecoveryThatMissedLaterEpochsIsReportedAndOverwritesNoCopyOfThem() throws Exception {
    startThreeVotersAndStopTheThird();
    awaitRecoveryPoint("n1");
    var point = TestBackups.point(repository, TestBackups.newest(repository));
    for (var i = 0; i < 2; i++) {
      assertTrue(cluster.node("n1").newClient().admin().restore(point, _ -> {}).done());
    }
    cluster.node("n1").newClient().kv().put("a", "later epoch");
    assertEverywhere("n1", "a=later epoch");

    recover();

    awaitArchive("n3", archive -> archive.error().orElse("").contains("a history that"));
    await().until(() -> mirror("m1").toString().contains("has not reached the mirror's position"));
    assertTrue(
        send(request("m1", "/v1/keys/a?consistency=eventual")).body().contains("later epoch"));
    cluster.checkSafetyOnly();
  }

  private void startThreeVotersAndStopTheThird() {
    start(archiving().laterNodes(2));
    cluster.start("n2", "n3");
    await().until(() -> client("n1").admin().status().health().failureTolerance() == 1);
    startCascade("n1");
    client("n1").kv().withWriteConcern(ALL).put("a", "kept");
    cluster.stop("n3");
  }

  private void recover() {
    cluster.stop("n2", "n1");
    force("n3", client -> client.admin().recover(DataLoss.ACCEPT).done());
    client("n3").kv().put("b", "new");
  }

  @Test
  void deletesOnAFullDiskReachMirrorsAndTheArchive() throws Exception {
    start(archiving());
    startCascade("n1");
    client("n1").kv().put("a", "deleted");
    client("n1").kv().put("b", "kept");
    awaitRecoveryPoint("n1");
    cluster.stop("n1");

    cluster.set("disk.min_free_bytes", "1024TiB");
    cluster.start("n1");
    client("n1").kv().delete("a");

    assertEverywhere("n1", "b=kept");
    cluster.checkSafetyOnly();
  }

  /** Starts a node that cannot serve until a request forces the cluster to continue with it. */
  private void force(String name, Predicate<QuorateClient> request) {
    cluster.node(name).start();
    await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> request.test(client(name)));
    cluster.node(name).awaitReady();
  }

  /** Checks the data of the last mirror and of the archive, which must have no gap. */
  private void assertEverywhere(String leader, String... expected) throws Exception {
    assertEquals(List.of(expected), contents("m2", Consistency.LINEARIZABLE));
    assertEquals(0, awaitRecoveryPoint(leader).gaps());
    if (!cluster.node("files").isRunning()) cluster.start("files");
    var _ = send(request("files", "/reload").POST(HttpRequest.BodyPublishers.noBody()));
    assertEquals(List.of(expected), contents("files", Consistency.EVENTUAL));
  }

  /** Returns the first result that comes from the node itself, and not from the leader. */
  private List<String> contents(String node, Consistency level) {
    var page =
        await()
            .ignoreExceptionsInstanceOf(QuorateException.class)
            .until(
                () -> {
                  try (var client = cluster.node(node).clientBuilder().build()) {
                    return client.kv().withConsistency(level).scanPage(ScanOptions.all());
                  }
                },
                it -> it.header().node().equals(node));
    return page.kvs().stream().map(MirrorsAndArchiveIT::describe).toList();
  }

  private static String describe(KeyValue kv) {
    return kv.keyString() + "=" + kv.valueString();
  }

  private ArchiveStatus awaitRecoveryPoint(String member) {
    var now = Instant.now();
    return awaitArchive(
        member,
        archive -> archive.recoveryPoint().filter(it -> it.time().isAfter(now)).isPresent());
  }

  private ArchiveStatus awaitArchive(String member, Predicate<ArchiveStatus> condition) {
    return await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> client(member).admin().status().archive().orElseThrow(), condition);
  }

  private static WatchEvent next(Watch watch) {
    return watch.poll(TIMEOUT).orElseThrow();
  }

  private MirrorStatus mirror(String name) {
    return cluster.node(name).status().mirror().orElseThrow();
  }

  private HttpRequest.Builder request(String node, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + cluster.node(node).http() + path));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response::body);
      return response;
    }
  }

  private ClusterBuilder archiving() {
    return TestBackups.archivingCluster("mirrors-and-archive", repository)
        .set("replication.reconnect_delay", "50ms");
  }

  private void start(ClusterBuilder builder) {
    cluster = clusters.start(builder);
    cluster.addNode("files", "mirror.repository=" + repository);
  }

  /** Starts the mirror m1, which follows the given members, and m2, which follows only m1. */
  private void startCascade(String... upstreams) {
    var addresses = Stream.of(upstreams).map(this::address).toList();
    cluster.addNode("m1", "mirror.upstreams=" + String.join(",", addresses));
    cluster.start("m1");
    cluster.addNode("m2", "mirror.upstreams=" + address("m1"), "mirror.fallback=false");
    cluster.start("m2");
  }

  private QuorateClient client(String name) {
    return cluster.node(name).client();
  }

  private String address(String name) {
    return cluster.node(name).address();
  }
}
