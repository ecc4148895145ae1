package io.quorate.server.node;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.TestPorts;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node starts background work when it is needed, and not before. */
class IdleNodeTest {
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
  private final NodeConfig config;

  IdleNodeTest(@TempDir Path directory) throws IOException {
    int grpcPort = TestPorts.next();
    var settings =
        Map.of(
            "node.name",
            "a",
            "node.data_dir",
            directory.toString(),
            "listen.grpc_port",
            Integer.toString(grpcPort),
            "listen.raft_port",
            Integer.toString(TestPorts.next()),
            "listen.http_port",
            Integer.toString(TestPorts.next()),
            "members",
            "a=127.0.0.1:" + grpcPort,
            "membership.bootstrap_delay",
            "0s",
            "election.warm_up",
            "false",
            "state.flush_bytes",
            "256KiB",
            "state.flush_interval",
            "1d");
    config = NodeConfig.load(null, Map.of(), settings);
  }

  @Test
  void aFeatureHasNoThreadUntilItIsUsed() throws Exception {
    try (var node = new Node(config)) {
      start(node);
      write("PUT", "keys/large", "{\"value\":\"" + "x".repeat(300_000) + "\"}");
      write("PUT", "keys/large", "{\"value\":\"small\"}");
      await().until(() -> node.status().getDurableIndex() > 1 && node.status().getKeys() == 1);
      assertEquals(Set.of(), featureThreads(node));

      write("PUT", "keys/temporary", "{\"value\":\"v\",\"ttl_ms\":100}");
      await().until(() -> send("GET", "keys/temporary", "").statusCode() == 404);
      assertEquals(Set.of("quorate-key-expiry"), featureThreads(node));

      write("PUT", "collections/books", "{\"dimension\":2}");
      await().until(() -> featureThreads(node).contains("quorate-vectors"));
    }
  }

  @Test
  void keysAndLeasesExpireAfterARestartWithoutClientWrites() throws Exception {
    try (var node = new Node(config)) {
      start(node);
      write("POST", "leases", "{\"ttl_ms\":2000}");
      write("PUT", "keys/temporary", "{\"value\":\"v\",\"ttl_ms\":2000}");
    }
    try (var node = new Node(config)) {
      start(node);
      await().until(() -> send("GET", "keys/temporary", "").statusCode() == 404);
      await().until(() -> send("GET", "leases", "").body().contains("\"items\":[]"));
    }
  }

  private void start(Node node) throws Exception {
    node.start();
    await().until(() -> node.notReadyReason().isEmpty());
  }

  private static Set<String> featureThreads(Node node) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> node.fatalErrors.equals(thread.getUncaughtExceptionHandler()))
        .map(Thread::getName)
        .filter(name -> FEATURE_THREADS.stream().anyMatch(name::startsWith))
        .collect(toSet());
  }

  private void write(String method, String path, String body) throws Exception {
    HttpResponse<String> response = send(method, path, body);
    assertTrue(response.statusCode() < 300, response.body());
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + config.httpAddress() + "/v1/" + path))
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static ConditionFactory await() {
    return Awaitility.await().dontCatchUncaughtExceptions().atMost(Duration.ofSeconds(30));
  }
}
