package io.quorate.e2e.mirror;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import io.quorate.client.RestorePoint;
import io.quorate.client.RolledBackException;
import io.quorate.client.ScanOptions;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what mirrors, the archive and a file-based replica make of events in the cluster. The
 * replica serves what a restore from the archive would contain.
 */
@Timeout(120)
@Tag("integration")
class MirrorsAndArchiveTest {
  private static final WriteConcern ALL = WriteConcern.parse("all:applied");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<String, EmbeddedNode> running = new ConcurrentHashMap<>();

  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path temp;

  @AfterEach
  void close() {
    running.values().parallelStream().forEach(EmbeddedNode::close);
  }

  @Test
  void writesThatAForcedPromotionLostDisappearEverywhereAndAreReplayedFromAMirror()
      throws Exception {
    start("n1", shortChangeLog(member().primary()));
    var second = shortChangeLog(member().replicaOf(address("n1")));
    start("n2", second);
    startCascade("n1");
    soon().until(() -> client("n1").replication().status().connectedReplicas() == 1);
    var kv = client("n1").kv();
    // Trim the change log, as in any cluster that has run for a while.
    var filler = client("n1").collection("filler");
    filler.create(CollectionOptions.documents());
    for (var round = 0; round < 5; round++) {
      filler.upsert(IntStream.range(0, 500).mapToObj(i -> Document.of("d" + i)).toList());
    }
    kv.withWriteConcern(ALL).put("a", "kept");
    stop("n2");
    try (var watch = client("m2").kv().watch("a").open()) {
      var lost = kv.put("a", "lost").revision();
      kv.put("b", "lost", PutOptions.defaults().withTtl(Duration.ofHours(1)));
      assertEquals(lost, next(watch).revision());
      assertEverywhere("n1", "a=lost", "b=lost");

      stop("n1");
      force("n2", second, client -> client.replication().promote("n2", DataLoss.ACCEPT).done());
      assertTrue(client("n2").kv().put("c", "new").revision() > lost);
      assertThrows(RolledBackException.class, () -> next(watch));
    }
    assertEverywhere("n2", "a=kept", "c=new");

    try (var client = connect("m1")) {
      var rollback = client.replication().rollbacks().getFirst();
      assertEquals("m1", rollback.node());
      assertEquals(List.of(), client.replication().replay(rollback));
    }
    assertEverywhere("n2", "a=lost", "b=lost", "c=new");
    assertTrue(client("m2").kv().get("b").kv().orElseThrow().ttl().isPresent());
  }

  private static EmbeddedNodeBuilder shortChangeLog(EmbeddedNodeBuilder member) {
    return member.set("replication.mode", "async").set("change_log.operations", "1000");
  }

  @Test
  void aFailoverThroughAWitnessKeepsLocksWatchesExpiryAndIdempotencyKeys() throws Exception {
    start("n1", electing(member().primary()));
    var second = electing(member().replicaOf(address("n1")));
    start("n2", second);
    start("w", electing(member().witnessOf(address("n1"))));
    soon().until(() -> client("n1").admin().status().health().failureTolerance() == 1);
    startCascade("w", "n1");
    stop("n2");

    try (var client = connect("w");
        var lock = client.locks().withTtl(Duration.ofMinutes(10)).acquire("job");
        var watch = client("m2").kv().watch("k").open()) {
      var kv = client.kv();
      soon().until(() -> kv.put("tentative", "v").tentative());
      assertTrue(kv.put("tentative", "last").tentative());
      assertEquals(Optional.of("last"), client("m2").kv().get("tentative").valueString());
      assertEquals(Optional.empty(), putOnce("n1").headers().firstValue("Idempotency-Replayed"));

      // Only the witness has the latest entries, so it must be elected before n2 can be.
      stop("n1");
      start("n2", second);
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

  private static EmbeddedNodeBuilder electing(EmbeddedNodeBuilder member) {
    return member.set("replication.mode", "async").set("replication.auto_failover", "true");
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
    var third = startThreeVotersAndStopTheThird();
    client("n1").kv().put("a", "lost");
    assertEverywhere("n1", "a=lost");

    recover(third);

    assertEverywhere("n3", "a=kept", "b=new");
  }

  @Test
  void aRecoveryThatMissedLaterEpochsIsReportedAndOverwritesNoCopyOfThem() throws Exception {
    var third = startThreeVotersAndStopTheThird();
    awaitRecoveryPoint("n1");
    var base =
        new BackupFinder(BackupStore.open(repository(), null, ProgressListener.NONE)).newest();
    var point = new RestorePoint(repository(), base.id(), base.term(), base.index());
    for (var i = 0; i < 2; i++) {
      try (var client = connect("n1")) {
        assertTrue(client.admin().restore(point, _ -> {}).done());
      }
    }
    try (var client = connect("n1")) {
      client.kv().put("a", "later epoch");
    }
    assertEverywhere("n1", "a=later epoch");

    recover(third);

    awaitArchive("n3", archive -> archive.error().orElse("").contains("a history that"));
    soon().until(() -> mirror("m1").toString().contains("has not reached the mirror's position"));
    assertTrue(
        send(request("m1", "/v1/keys/a?consistency=eventual")).body().contains("later epoch"));
  }

  private EmbeddedNodeBuilder startThreeVotersAndStopTheThird() {
    start("n1", member());
    start("n2", member().join(address("n1")));
    var third = member().members("n1=" + address("n1"));
    start("n3", third);
    soon().until(() -> client("n1").admin().status().health().failureTolerance() == 1);
    startCascade("n1");
    client("n1").kv().withWriteConcern(ALL).put("a", "kept");
    stop("n3");
    return third;
  }

  private void recover(EmbeddedNodeBuilder third) {
    stop("n2");
    stop("n1");
    force("n3", third, client -> client.admin().recover(DataLoss.ACCEPT).done());
    client("n3").kv().put("b", "new");
  }

  @Test
  void deletesOnAFullDiskReachMirrorsAndTheArchive() throws Exception {
    start("n1", member());
    startCascade("n1");
    client("n1").kv().put("a", "deleted");
    client("n1").kv().put("b", "kept");
    awaitRecoveryPoint("n1");
    stop("n1");

    start("n1", member().set("disk.min_free_bytes", "1024TiB"));
    client("n1").kv().delete("a");

    assertEverywhere("n1", "b=kept");
  }

  /** Starts a node that cannot serve until a request forces the cluster to continue with it. */
  private void force(String name, EmbeddedNodeBuilder builder, Predicate<QuorateClient> request) {
    var starting = CompletableFuture.runAsync(() -> start(name, builder));
    try (var client = connect(name)) {
      soon().ignoreExceptionsInstanceOf(QuorateException.class).until(() -> request.test(client));
    }
    starting.join();
  }

  /** Checks the data of the last mirror and of the archive, which must have no gap. */
  private void assertEverywhere(String leader, String... expected) throws Exception {
    assertEquals(List.of(expected), contents("m2", Consistency.LINEARIZABLE));
    assertEquals(0, awaitRecoveryPoint(leader).gaps());
    if (!running.containsKey("files")) {
      start("files", Quorate.embedded().set("mirror.repository", repository()));
    }
    var _ = send(request("files", "/reload").POST(HttpRequest.BodyPublishers.noBody()));
    assertEquals(List.of(expected), contents("files", Consistency.EVENTUAL));
  }

  /** Returns the first result that comes from the node itself, and not from the leader. */
  private List<String> contents(String node, Consistency level) {
    var page =
        soon()
            .ignoreExceptionsInstanceOf(QuorateException.class)
            .until(
                () -> {
                  try (var client = connect(node)) {
                    return client.kv().withConsistency(level).scanPage(ScanOptions.all());
                  }
                },
                it -> it.header().node().equals(node));
    return page.kvs().stream().map(MirrorsAndArchiveTest::describe).toList();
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
    return soon()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> client(member).admin().status().archive().orElseThrow(), condition);
  }

  private static WatchEvent next(Watch watch) {
    return watch.poll(TIMEOUT).orElseThrow();
  }

  private MirrorStatus mirror(String name) {
    return client(name).admin().localStatus(address(name)).mirror().orElseThrow();
  }

  private HttpRequest.Builder request(String node, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + (port(node) + 2) + path));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response::body);
      return response;
    }
  }

  private EmbeddedNodeBuilder member() {
    return Quorate.embedded()
        .set("membership.bootstrap_delay", "0s")
        .set("backup.repository", repository())
        .set("backup.archive", "true")
        .set("backup.archive_interval", "100ms");
  }

  /** Starts the mirror m1, which follows the given members, and m2, which follows only m1. */
  private void startCascade(String... upstreams) {
    var addresses = Stream.of(upstreams).map(this::address).toArray(String[]::new);
    start("m1", Quorate.embedded().mirrorOf(addresses));
    start("m2", Quorate.embedded().mirrorOf(address("m1")).set("mirror.fallback", "false"));
  }

  private void start(String name, EmbeddedNodeBuilder builder) {
    running.put(
        name,
        invariants.start(
            builder
                .name(name)
                .listen("127.0.0.1", port(name))
                .set("preset", "lan")
                .set("replication.reconnect_delay", "50ms"),
            temp.resolve(name)));
  }

  private void stop(String name) {
    Objects.requireNonNull(running.remove(name)).close();
  }

  private QuorateClient client(String name) {
    return Objects.requireNonNull(running.get(name)).client();
  }

  private QuorateClient connect(String name) {
    return QuorateClient.builder().endpoints(address(name)).timeout(TIMEOUT).build();
  }

  private int port(String name) {
    return ports.computeIfAbsent(name, _ -> TestPorts.allocate());
  }

  private String address(String name) {
    return "127.0.0.1:" + port(name);
  }

  private String repository() {
    return temp.resolve("repository").toString();
  }
}
