package io.quorate.e2e.node;

import static java.util.stream.Collectors.toSet;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.FatalErrorHandler;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a node starts background work when it is needed, and not before. */
class IdleNodeIT {
  private static final List<String> FEATURE_THREADS =
      List.of(
          "quorate-archive",
          "quorate-audit",
          "quorate-backup",
          "quorate-compactor",
          "quorate-drain",
          "quorate-expiry",
          "quorate-hooks",
          "quorate-key-expiry",
          "quorate-mirror",
          "quorate-recall",
          "quorate-revocation",
          "quorate-scan-expiry",
          "quorate-scrub",
          "quorate-snapshot",
          "quorate-text",
          "quorate-tls-reload",
          "quorate-vectors",
          "quorate-watch");

  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.create(
          Cluster.named("idle")
              .inProcess()
              .nodes(1)
              .set("membership.bootstrap_delay", "0s")
              .set("state.flush_bytes", "256KiB")
              .set("state.flush_interval", "1d"));
  private final ClusterNode node = cluster.node(1);

  /** Tells the node's threads from all others in this JVM. */
  private final CompletableFuture<FatalErrorHandler> handler = new CompletableFuture<>();

  @BeforeEach
  void start() {
    KvApi.Interceptor recordHandler =
        api -> {
          handler.complete(FatalErrorHandler.current());
          return api;
        };
    node.intercept(recordHandler);
    cluster.start("n1");
  }

  @Test
  void aFeatureHasNoThreadUntilItIsUsed() throws Exception {
    write("PUT", "keys/large", "{\"value\":\"" + "x".repeat(300_000) + "\"}");
    write("PUT", "keys/large", "{\"value\":\"small\"}");
    await().until(node.server()::status, it -> it.getDurableIndex() > 1 && it.getKeys() == 1);
    assertEquals(Set.of(), featureThreads());

    write("PUT", "keys/temporary", "{\"value\":\"v\",\"ttl_ms\":100}");
    await().until(() -> send("GET", "keys/temporary", "").statusCode() == 404);
    assertEquals(Set.of("quorate-key-expiry"), featureThreads());

    write("PUT", "collections/books", "{\"dimension\":2}");
    await().until(() -> featureThreads().contains("quorate-vectors"));
  }

  @Test
  void keysAndLeasesExpireAfterARestartWithoutClientWrites() throws Exception {
    write("POST", "leases", "{\"ttl_ms\":2000}");
    write("PUT", "keys/temporary", "{\"value\":\"v\",\"ttl_ms\":2000}");
    node.terminate();
    cluster.start("n1");
    await().until(() -> send("GET", "keys/temporary", "").statusCode() == 404);
    await().until(() -> send("GET", "leases", "").body().contains("\"items\":[]"));
  }

  private Set<String> featureThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> handler.join().equals(thread.getUncaughtExceptionHandler()))
        .map(Thread::getName)
        .filter(name -> !name.equals("quorate-watchdog"))
        .filter(name -> FEATURE_THREADS.stream().anyMatch(name::startsWith))
        .collect(toSet());
  }

  private void write(String method, String path, String body) throws Exception {
    HttpResponse<String> response = send(method, path, body);
    assertTrue(response.statusCode() < 300, response.body());
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(cluster.security().uri(node, "/v1/" + path))
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
