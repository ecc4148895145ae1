package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the curl commands from the HTTP API guide, and from the replication guides of other products
 * such as Nexus, Synap and Vectorizer. Only hosts and ports are changed.
 */
class HttpExamplesIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("typed-http")
              // Use a long election timeout, so that no spurious election makes a curl command
              // fail.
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
  void rejectsUnsupportedReplicationRequests() throws IOException {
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
    var promotion =
        json(
            runCurl(
                replicas.getFirst(), "curl -X POST http://localhost:15002/replication/promote"));
    assertEquals("REFUSED", promotion.path("code").asText(), promotion::toString);
  }

  @Test
  void timedOutWriteReportsAnUnknownOutcome() throws IOException {
    replicas.forEach(ClusterNode::pause);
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
      replicas.forEach(ClusterNode::resume);
    }
    cluster.awaitAllServing();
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
}
