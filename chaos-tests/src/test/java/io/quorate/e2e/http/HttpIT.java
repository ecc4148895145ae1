package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.e2e.monitoring.ConsoleExamples;
import io.quorate.harness.os.Shell;
import io.quorate.proto.v1.Consistency;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the curl commands from the HTTP API guide, and from the replication guides of other products
 * such as Nexus, Synap and Vectorizer. Only hosts and ports are changed. Also checks the metrics
 * endpoint.
 */
class HttpIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int REQUESTS_PER_NODE = 50;

  private static final Pattern COUNT =
      Pattern.compile(
          "quorate_(read|write)_seconds_count\\{.*?operation=\"(\\w+)\",outcome=\"(\\w+)\".*?}"
              + " (\\S+)");

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("typed-http")
              .inProcess()
              // Use a long election timeout, so that no spurious election makes a curl command fail
              // or changes the request counts.
              .set("raft.election_timeout_min", "3s")
              .set("raft.election_timeout_max", "4s"));

  private final Cluster cluster = SHARED.get();
  private final ClusterNode master = cluster.leader();
  private final List<ClusterNode> replicas = cluster.followers();

  @Test
  void theHttpApiGuideShowsTheActualOutput() throws IOException {
    var guide = Files.readString(Path.of("..", "docs", "guides", "http-api.md"));
    ConsoleExamples.verify(guide.replace("127.0.0.1:7402", replicas.getFirst().http()));
  }

  @Test
  void theOpenApiDocumentPassesRedoclyLint(@TempDir Path directory) throws IOException {
    var redocly = Path.of("target", "redocly", "node_modules", ".bin", "redocly").toAbsolutePath();
    Privileged.require(
        "the OpenAPI document",
        Files.isExecutable(redocly) ? Optional.empty() : Optional.of("redocly is not installed"));
    var document = directory.resolve("openapi.json");
    Files.writeString(document, runCurl(master, "curl http://localhost:7402/openapi.json"));
    var report =
        Shell.run(
            "env",
            "REDOCLY_TELEMETRY=off",
            "REDOCLY_SUPPRESS_UPDATE_NOTICE=true",
            redocly.toString(),
            "lint",
            document.toString());
    assertFalse(report.matches("(?s).*You have \\d+ warning.*"), report);
  }

  @Test
  void rejectsAReplicationRoleButPlansAPromotion() throws IOException {
    var rejection =
        json(
            runCurl(
                master,
                """
                curl -X POST http://localhost:15002/replication/configure \\
                  -H "Content-Type: application/json" \\
                  -d '{
                    "role": "master",
                    "bind_address": "0.0.0.0:7001",
                    "heartbeat_interval": 5
                  }'\
                """));
    assertEquals("INVALID_ARGUMENT", rejection.path("code").asText(), rejection::toString);
    var plan =
        json(
            runCurl(
                replicas.getFirst(),
                "curl http://localhost:15002/replication/promote -H 'Content-Type:"
                    + " application/json' -d '{\"plan\":true}'"));
    assertEquals(replicas.getFirst().name(), plan.path("to").asText(), plan::toString);
  }

  @Test
  void timedOutWriteReportsAnUnknownOutcome() throws IOException {
    for (var from : cluster.nodes()) {
      cluster.nodes().forEach(to -> cluster.network().link(from.name(), to.name()).hold());
    }
    try {
      var response =
          runCurl(
              master,
              """
              curl -w ' %{http_code}' -X POST http://master-host:15500/kv/set \\
                -H "Content-Type: application/json" \\
                -d '{"key":"user:2","value":"John Doe"}'\
              """);
      var failure = json(response);
      assertEquals("UNKNOWN", failure.path("outcome").asText(), response);
      assertTrue(response.endsWith(" 504"), response);
    } finally {
      cluster.network().heal();
    }
    cluster.awaitAllServing();
  }

  /** A forwarded request counts only on the node that received it. */
  @Test
  void metricsCountEachRequestOnceAcrossAllNodes() throws Exception {
    var before = requestCounts(cluster.nodes());
    for (var node : List.of(master, replicas.getFirst())) {
      var direct = node.direct();
      for (var i = 0; i < REQUESTS_PER_NODE; i++) {
        direct.put("key" + i, "value", TIMEOUT);
        direct.get("key" + i, Consistency.LINEARIZABLE, TIMEOUT);
      }
      for (var i = 0; i < 5; i++) {
        assertThrows(StatusRuntimeException.class, () -> direct.put("", "no key", TIMEOUT));
      }
    }
    var after = requestCounts(cluster.nodes());
    before.forEach((labels, count) -> after.merge(labels, -count, Integer::sum));
    after.values().removeIf(count -> count == 0);
    assertEquals(
        Map.of(
            "read get ok",
            2 * REQUESTS_PER_NODE,
            "write put ok",
            2 * REQUESTS_PER_NODE,
            "write put invalid_argument",
            10),
        after);
  }

  /** Runs the curl command in a shell against the given node and returns its output. */
  private static String runCurl(ClusterNode node, String line) {
    var rewritten = line.replaceFirst("http://[a-z0-9-]+:[0-9]+", "http://" + node.http());
    assertNotEquals(line, rewritten);
    return Shell.run("bash", "-c", rewritten.replace("curl ", "curl -sS "));
  }

  private static JsonNode json(String text) throws IOException {
    return new ObjectMapper().readerFor(JsonNode.class).readValue(text);
  }

  /** Returns the request counts by kind, operation and outcome, summed over all nodes. */
  private static Map<String, Integer> requestCounts(List<ClusterNode> nodes)
      throws IOException, InterruptedException {
    var counts = new TreeMap<String, Integer>();
    try (var http = HttpClient.newHttpClient()) {
      for (var node : nodes) {
        var request =
            HttpRequest.newBuilder(URI.create("http://" + node.http() + "/metrics")).build();
        var found = COUNT.matcher(http.send(request, HttpResponse.BodyHandlers.ofString()).body());
        while (found.find()) {
          counts.merge(
              "%s %s %s".formatted(found.group(1), found.group(2), found.group(3)),
              (int) Double.parseDouble(found.group(4)),
              Integer::sum);
        }
      }
    }
    return counts;
  }
}
