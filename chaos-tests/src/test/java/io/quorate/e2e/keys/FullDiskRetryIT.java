package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(120)
class FullDiskRetryIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aRetryOfAnAppliedWriteGetsItsResult() throws Exception {
    var cluster =
        clusters.start(Cluster.named("full-disk-retry").inProcess().nodes(1).primary("async"));
    var node = cluster.node("n1");
    await().until(() -> put(node, "applied").statusCode() / 100 == 2);

    cluster.stop("n1");
    cluster.set("disk.min_free_bytes", "1024TiB");
    cluster.start("n1");
    assertEquals("v", node.client().kv().get("applied").kv().orElseThrow().valueString());
    await().until(() -> put(node, "new-" + System.nanoTime()).statusCode() == 507);

    var retry = put(node, "applied");
    assertEquals(2, retry.statusCode() / 100, retry.body());
    assertEquals(Optional.of("true"), retry.headers().firstValue("Idempotency-Replayed"));
    cluster.checkSafetyOnly();
  }

  /** Writes a key, whose name is also the idempotency key. */
  private static HttpResponse<String> put(ClusterNode node, String key)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://%s/v1/keys/%s".formatted(node.http(), key)))
            .header("Idempotency-Key", key)
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString("{\"value\":\"v\"}"));
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), BodyHandlers.ofString());
    }
  }
}
