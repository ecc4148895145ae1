package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that HTTP writes are applied exactly once if they are retried with an idempotency key while
 * leaders are killed. Each writer overwrites its own key, so the key's version counts how many
 * writes were applied. Set {@code -Dquorate.kills} to change the number of leader kills.
 */
@Tag(Tier.CONSENSUS)
class IdempotencyIT {
  private static final int KILLS = Integer.getInteger("quorate.kills", 10);
  private static final int WRITERS = 8;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final long seed = TestSeed.value();
  private final AtomicLong acknowledged = new AtomicLong();

  /** The number of writes that had been applied although their client had seen no success. */
  private final AtomicLong recovered = new AtomicLong();

  private volatile boolean stopped;

  @Test
  void retriedWritesAreAppliedExactlyOnceAcrossLeaderKills() throws Exception {
    TestLog.line("seed %d", seed);
    Cluster.named("idempotency").run(this::killLeadersUnderLoad);
  }

  private void killLeadersUnderLoad(Cluster cluster) throws Exception {
    try (var http = HttpClient.newHttpClient();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Long>> writers =
          IntStream.range(0, WRITERS)
              .mapToObj(id -> threads.submit(() -> write(id, http, cluster.nodes())))
              .toList();
      try {
        for (int kill = 0; kill < KILLS && writers.stream().noneMatch(Future::isDone); kill++) {
          awaitProgress(writers);
          ClusterNode leader = cluster.leader();
          leader.kill();
          awaitProgress(writers);
          leader.start();
          cluster.awaitAllServing();
        }
      } finally {
        stopped = true;
      }
      for (int id = 0; id < WRITERS; id++) {
        long writes = writers.get(id).get();
        assertEquals(
            writes, cluster.client().kv().get("writer/" + id).kv().orElseThrow().version());
      }
    }
    TestLog.line(
        "%d writes and %d leader kills; %d writes were first acknowledged by a replay",
        acknowledged.get(), KILLS, recovered.get());
    cluster.awaitEqualDigests();
  }

  private void awaitProgress(List<Future<Long>> writers) {
    long target = acknowledged.get() + 100;
    Await.until(
        "writes are acknowledged",
        Cluster.TIMEOUT,
        () -> acknowledged.get() >= target || writers.stream().anyMatch(Future::isDone),
        () -> acknowledged + " writes");
  }

  /** Writes until the test stops, and returns the number of writes. */
  private long write(int id, HttpClient http, List<ClusterNode> nodes) throws Exception {
    var random = new Random(seed + id);
    JsonNode previous = JSON.missingNode();
    long number = 0;
    while (!stopped) {
      number++;
      HttpResponse<String> response = put(id, number, http, nodes, random);
      JsonNode result = JSON.readTree(response.body());
      assertEquals(number, result.get("version").asLong(), "writer " + id + ": " + result);
      acknowledged.incrementAndGet();
      recovered.addAndGet(isReplay(response) ? 1 : 0);
      if (number > 1 && random.nextInt(4) == 0) {
        // Repeat an older write, as a proxy that delays a duplicate would.
        HttpResponse<String> late = put(id, number - 1, http, nodes, random);
        assertTrue(isReplay(late), late.body());
        for (String field : List.of("version", "revision", "token")) {
          assertEquals(previous.get(field), JSON.readTree(late.body()).get(field), field);
        }
      }
      previous = result;
    }
    return number;
  }

  private static boolean isReplay(HttpResponse<String> response) {
    return response.headers().firstValue("Idempotency-Replayed").isPresent();
  }

  /** Sends one write to random nodes until it succeeds, whatever the outcome of each attempt. */
  private static HttpResponse<String> put(
      int id, long number, HttpClient http, List<ClusterNode> nodes, Random random)
      throws InterruptedException {
    long deadline = System.nanoTime() + Cluster.TIMEOUT.toNanos();
    String failure = "";
    while (System.nanoTime() - deadline < 0) {
      String node = nodes.get(random.nextInt(nodes.size())).http();
      var request =
          HttpRequest.newBuilder(URI.create("http://" + node + "/v1/keys/writer/" + id))
              .header("Content-Type", "application/json")
              .header("Idempotency-Key", id + "-" + number)
              .timeout(Duration.ofSeconds(10))
              .PUT(HttpRequest.BodyPublishers.ofString("{\"value\":\"" + number + "\"}"));
      try {
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 200) {
          return response;
        }
        failure = response.statusCode() + " " + response.body();
        assertTrue(List.of(307, 503, 504).contains(response.statusCode()), failure);
      } catch (IOException e) {
        failure = e.toString();
      }
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
    }
    throw new AssertionError("write " + id + "-" + number + " did not succeed: " + failure);
  }
}
