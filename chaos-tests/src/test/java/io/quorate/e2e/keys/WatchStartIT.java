package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Compare;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.FutureRevisionException;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.OpResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.client.Transaction;
import io.quorate.client.Watch;
import io.quorate.client.WatchBuilder;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteInfo;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Starts watches after writes that share their log entries with those of 16 concurrent writers. The
 * cluster is in async mode with automatic failover, so that some puts are tentative.
 */
@Timeout(120)
class WatchStartIT {
  private static final String KEY = "k";
  private static final int WRITERS = 16;
  private static final int WATCHES_PER_NODE = 1_000;
  private static final int OPENERS = 8;
  private static final int EVENTS_PER_WATCH = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final ObjectMapper JSON = new ObjectMapper();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("watch-start").inProcess().primary("async").mirror("m1", "n1"));

  /** An acknowledged write, and the value that the key had right after it. */
  private record Write(String value, WriteInfo info) {}

  private final List<Write> writes = Collections.synchronizedList(new ArrayList<>());
  private final Cluster cluster = SHARED.get();
  private final ClusterNode mirror = cluster.node("m1");
  private final QuorateClient client = cluster.node("n1").client();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  @AutoClose private Watch reference;
  private CompletableFuture<Void> writers;
  private volatile boolean writing = true;

  @BeforeEach
  void startWriters() {
    if (!mirror.isRunning()) {
      client.replication().setAutoFailover(true);
      cluster.start("m1");
    }
    reference = client.kv().watch(KEY).open();
    client.kv().put(KEY, "first");
    writers = inParallel(WRITERS, this::write);
    await().until(() -> writes.size() > 200);
  }

  @AfterEach
  void stopWriters() {
    writing = false;
    writers.join();
  }

  private static CompletableFuture<Void> inParallel(int threads, IntConsumer task) {
    return CompletableFuture.allOf(
        IntStream.range(0, threads)
            .mapToObj(
                i -> CompletableFuture.runAsync(() -> task.accept(i), Thread::startVirtualThread))
            .toArray(CompletableFuture[]::new));
  }

  private void write(int writer) {
    Kv kv = client.kv();
    Kv committed = kv.withWriteConcern(WriteConcern.COMMITTED);
    for (int i = 0; writing; i++) {
      String value = writer + "-" + i;
      writes.add(
          switch ((writer + i) % 4) {
            case 0 -> new Write(value, kv.put(KEY, value).write());
            case 1 -> new Write(value, committed.put(KEY, value).write());
            case 2 ->
                new Write(
                    value, kv.transaction(Transaction.when().then(Op.put(KEY, value))).write());
            default -> {
              var failed =
                  kv.transaction(Transaction.when(Compare.absent(KEY)).otherwise(Op.get(KEY)));
              var seen = (OpResult.Get) failed.results().getFirst();
              yield new Write(seen.kv().orElseThrow().valueString(), failed.write());
            }
          });
    }
  }

  @Test
  void aWatchAfterAWriteMissesAndRepeatsNothingOnAnyNode() {
    var random = new Random(TestSeed.random("watch-start").nextLong());
    var order = new ArrayList<String>();
    var positions = new HashMap<String, Integer>();
    for (var node : List.of(cluster.node("n1"), cluster.node("n2"), mirror)) {
      Map<Write, List<String>> received = new ConcurrentHashMap<>();
      try (var local = node.clientBuilder().discover(false).build()) {
        WatchBuilder watch = local.kv().watch(KEY);
        inParallel(OPENERS, _ -> openWatches(watch, random, received)).join();
      }
      long end = client.kv().get(KEY).kv().orElseThrow().revision();
      for (long revision = 0; revision < end; ) {
        var event = reference.poll(TIMEOUT).orElseThrow();
        revision = event.revision();
        positions.put(event.kv().orElseThrow().valueString(), order.size());
        order.add(event.kv().orElseThrow().valueString());
      }
      received.forEach((write, values) -> {
        int next = Objects.requireNonNull(positions.get(write.value)) + 1;
        assertEquals(order.subList(next, next + EVENTS_PER_WATCH), values, node + " " + write);
      });
      assertTrue(
          received.keySet().stream().anyMatch(write -> write.info.token().operation() != 0),
          "no put was tentative");
    }
  }

  private void openWatches(WatchBuilder builder, Random random, Map<Write, List<String>> received) {
    while (received.size() < WATCHES_PER_NODE) {
      Write write = writes.get(writes.size() - 1 - random.nextInt(200));
      if (received.putIfAbsent(write, List.of()) != null) {
        continue;
      }
      boolean tentative = write.info.token().operation() != 0;
      if (tentative) {
        assertThrows(IllegalStateException.class, write.info::observedRevision);
      }
      WatchBuilder start =
          !tentative && random.nextBoolean()
              ? builder.startAtRevision(write.info.observedRevision() + 1)
              : builder.startAfter(write.info.token());
      try (Watch watch = start.open()) {
        received.put(
            write,
            Stream.generate(() -> watch.poll(TIMEOUT).orElseThrow())
                .limit(EVENTS_PER_WATCH)
                .map(event -> event.kv().orElseThrow().valueString())
                .toList());
      }
    }
  }

  @Test
  void aWatchStartsRightAfterTheGrantOfALock() throws Exception {
    long lease = client.leases().grant(Duration.ofMinutes(5)).id();
    for (int i = 0; i < 10; i++) {
      JsonNode reply =
          call("PUT", "/v1/locks/lock" + i, "{'lease_id':'" + lease + "'}", "lock" + i);
      assertEquals(
          reply.get("fencing_token").asLong() + 1,
          firstRevision("after=" + reply.get("token").asText()));
    }
  }

  @Test
  void aWatchStartsRightAfterADocumentWriteEvenIfItWasRetried() throws Exception {
    client.collection("docs").create(CollectionOptions.documents());
    for (int i = 0; i < 10; i++) {
      String path = "/v1/collections/docs/documents/" + i;
      JsonNode reply = call("PUT", path, "{}", "document" + i);
      assertEquals(reply.get("revision"), reply.get("observed_revision"));
      long next = reply.get("revision").asLong() + 1;
      assertEquals(next, firstRevision("after=" + reply.get("token").asText()));
      assertEquals(next, firstRevision("start_revision=" + next));
      assertEquals(reply.get("token"), call("PUT", path, "{}", "document" + i).get("token"));
      var token = ConsistencyToken.parse(reply.get("token").asText());
      assertEquals(reply.get("token").asText(), token.toString());
    }
  }

  @Test
  void aRetriedWriteThatChangedNothingKeepsItsPosition() throws Exception {
    String body = "{'compares':[{'key':'k','exists':false}],'otherwise':[{'get':{'key':'k'}}]}";
    JsonNode reply = call("POST", "/v1/transactions", body, "unchanged");
    assertEquals("0", reply.get("revision").asText());
    JsonNode observed = reply.path("observed_revision");
    assertEquals(reply.at("/results/0/get/revision"), observed);
    assertEquals(observed.asLong() + 1, firstRevision("start_revision=" + (observed.asLong() + 1)));
    assertEquals(
        observed, call("POST", "/v1/transactions", body, "unchanged").get("observed_revision"));
  }

  @Test
  void membersAndMirrorsCountAndScanBackwardAtARevisionThatAWatchContinues() {
    var keys = List.of("s/2", "s/1\0", "s/1", "s/");
    keys.forEach(key -> client.kv().withWriteConcern(WriteConcern.COMMITTED).put(key, "v"));
    for (Kv kv : List.of(client.kv(), mirror.client().kv())) {
      for (var range : List.of(ScanOptions.prefix("s/"), ScanOptions.range("s/", ""))) {
        var found = new ArrayList<String>();
        try (var cursor = kv.scan(range.withDescendingOrder().withKeysOnly().withPageBytes(1))) {
          cursor.forEach(record -> found.add(record.keyString()));
        }
        assertEquals(keys, found);
        assertEquals(3, kv.async().count(range.withLimit(3)).join().count());
        var counted = kv.count(range);
        assertEquals(4, counted.count());
        long revision = counted.header().revision();
        try (var watch = kv.watchPrefix("").startAtRevision(revision).open()) {
          assertEquals(revision, watch.poll(TIMEOUT).orElseThrow().revision());
        }
      }
      var inverted = ScanOptions.range("t", "s").withDescendingOrder();
      assertEquals(List.of(), kv.scanPage(inverted).kvs());
      assertEquals(0, kv.count(inverted).count());
    }
  }

  @Test
  void aFutureRevisionIsRejectedByMembersAndMirrors() {
    for (Kv kv : List.of(client.kv(), mirror.client().kv())) {
      assertThrows(
          FutureRevisionException.class, kv.watch(KEY).startAtRevision(Long.MAX_VALUE)::open);
    }
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + cluster.node("n1").http() + path));
  }

  /** Sends a body that has single instead of double quotes. */
  private JsonNode call(String method, String path, String body, String idempotencyKey)
      throws IOException, InterruptedException {
    var request =
        request(path)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body.replace('\'', '"')));
    if (!path.startsWith("/v1/locks")) {
      request.header("Idempotency-Key", idempotencyKey);
    }
    var response = http.send(request.build(), BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    return JSON.readTree(response.body());
  }

  /** Returns the revision of the first put that a watch on all keys receives over HTTP. */
  private long firstRevision(String start) throws IOException, InterruptedException {
    var response = http.send(request("/v1/watch?prefix=&" + start).build(), BodyHandlers.ofLines());
    try (Stream<String> lines = response.body()) {
      assertEquals(200, response.statusCode());
      String data =
          lines.filter(line -> line.contains("\"type\":\"put\"")).findFirst().orElseThrow();
      return JSON.readTree(data.substring("data:".length())).get("revision").asLong();
    }
  }
}
