package example;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.KeyValue;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

@QuorateCluster(nodes = 3, settings = "preset=ci")
class FailoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int JOBS = 20;

  @Test
  void everyJobHasOneResultAfterBothLeadersCrash(QuorateClient client, ClusterControl cluster)
      throws Exception {
    var kv = client.kv().withTimeout(TIMEOUT);
    var endpoints = String.join(",", cluster.endpoints());
    var stuck = new CompletableFuture<String>();
    try (var first = QuorateClient.connect(endpoints);
        var second = QuorateClient.connect(endpoints)) {
      // The first worker becomes the leader, assigns jobs to itself, and finishes none of them.
      var crashed = start(new Worker(first, "first", input -> stuck.join()));
      for (int i = 0; i < JOBS / 2; i++) {
        kv.put("queue/jobs/" + i, "job " + i);
      }
      await().atMost(TIMEOUT).until(() -> keys(client, "queue/owners/").size() == JOBS / 2);
      start(new Worker(second, "second", input -> input + " done"));

      first.close(); // As in a crash, this leaves the worker's leases to expire.
      cluster.killLeader();
      for (int i = JOBS / 2; i < JOBS; i++) {
        kv.put("queue/jobs/" + i, "job " + i);
      }

      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertEquals(List.of("queue/workers/second"), keys(client, "queue/")));
      stuck.complete("too late");
      crashed.get();
      for (int i = 0; i < JOBS; i++) {
        var result = kv.get("results/" + i).kv().orElseThrow();
        assertEquals("job " + i + " done", result.valueString());
        assertEquals(1, result.version());
      }
    }
  }

  private static FutureTask<Void> start(Worker worker) {
    var task =
        new FutureTask<Void>(
            () -> {
              worker.run();
              return null;
            });
    new Thread(task).start();
    return task;
  }

  private static List<String> keys(QuorateClient client, String prefix) {
    try (var scan = client.kv().withTimeout(TIMEOUT).scan(ScanOptions.prefix(prefix))) {
      return scan.stream().map(KeyValue::keyString).toList();
    }
  }
}
