package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Consistency;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/**
 * Writes a key through a new Java client, as a script would, and reads it through a new HTTP
 * connection. Each step costs the node two TLS handshakes and a session.
 */
final class ShortLivedClientWorkload implements SoakWorkload {
  private static final String KEY = "last-client";

  private final Cluster cluster;
  private final ClusterNode node;
  private final Latencies latencies;
  private long clients;

  ShortLivedClientWorkload(Cluster cluster, ClusterNode node, Latencies latencies) {
    this.cluster = cluster;
    this.node = node;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofSeconds(2);
  }

  @Override
  public void step() throws IOException, InterruptedException {
    var value = "client " + ++clients;
    var builder = cluster.security().clientBuilder().endpoints(node.address());
    try (var client = builder.timeout(SoakRun.CALL_TIMEOUT).build()) {
      var put = latencies.time("new Java client", () -> client.kv().put(KEY, value));
      requireEqual(clients, put.version(), "version of " + KEY);
    }

    // An HTTP client does not retry, so it uses a level that a failover does not interrupt.
    var uri =
        cluster.security().uri(node, "/v1/keys/" + KEY + "?consistency=" + Consistency.EVENTUAL);
    try (var http = cluster.security().newHttpClient()) {
      var request = HttpRequest.newBuilder(uri).timeout(SoakRun.CALL_TIMEOUT).build();
      var began = System.nanoTime();
      var response = http.send(request, HttpResponse.BodyHandlers.ofString());
      latencies.record("new HTTP client", began);
      if (clients > 1) requireEqual(200, response.statusCode(), "status of " + response.body());
    }
  }
}
