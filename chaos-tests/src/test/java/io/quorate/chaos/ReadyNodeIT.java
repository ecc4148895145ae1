package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that once a restarted node reports that it is ready, an operator can stop a different node
 * without making the cluster unavailable.
 */
@Tag(Tier.SERIAL)
class ReadyNodeIT {
  /**
   * The time limit for the first successful write after a node is killed. That write takes about 1
   * s on an idle machine.
   */
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(10);

  private static final int ROUNDS = TestScale.of(1, 20);

  @Test
  void readyNodeKeepsTheQuorumWhenAnotherNodeFails() throws Exception {
    Cluster.named("ready")
        .preset("lan")
        .run(
            cluster -> {
              for (var round = 1; round <= ROUNDS; round++) {
                var restarted = cluster.followers().getFirst();
                var lost = cluster.followers().getLast();
                try (var load = BackgroundWriters.start(cluster.client(), 4)) {
                  load.awaitAcknowledged(200);
                  restarted.kill();
                  load.awaitAcknowledged(200);
                  restarted.start();
                  Await.until(
                      restarted + " is ready",
                      Cluster.TIMEOUT,
                      () -> isReady(restarted),
                      cluster::describe);
                  lost.kill();
                  var gap =
                      FirstWriteTimer.after(System.nanoTime(), cluster.client(), MAX_WRITE_GAP);
                  TestLog.line(
                      "round %d: first write %d ms after killing %s", round, gap.toMillis(), lost);
                  assertTrue(gap.compareTo(MAX_WRITE_GAP) < 0);
                  load.stop();
                }
                lost.start();
                cluster.awaitAllServing();
              }
            });
  }

  private static boolean isReady(ClusterNode node) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create("http://" + node.http() + "/readyz")).build();
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
    }
  }
}
