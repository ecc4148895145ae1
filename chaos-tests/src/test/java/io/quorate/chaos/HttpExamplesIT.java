package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The lines with curl of the guides of Nexus, Synap, Vectorizer and the platform. Only hosts and
 * ports are ours.
 */
class HttpExamplesIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("typed-http")
              .set("raft.election_timeout_min", "3s") // curl must reach a leader that still logs
              .set("raft.election_timeout_max", "4s"));

  private final Cluster cluster = SHARED.get();
  private final ClusterNode master = cluster.leader();
  private final List<ClusterNode> replicas = cluster.followers();

  @Test
  void whatCannotBeDoneChangesNothing() throws IOException {
    var refusal =
        json(
            type(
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
    assertEquals("INVALID_ARGUMENT", refusal.path("code").asText(), refusal::toString);
    var promotion =
        json(type(replicas.getFirst(), "curl -X POST http://localhost:15002/replication/promote"));
    assertEquals("REFUSED", promotion.path("code").asText(), promotion::toString);
  }

  @Test
  void aWriteThatMayStillHappenIsNotCalledUndone() throws IOException {
    replicas.forEach(ClusterNode::pause);
    try {
      var answer =
          type(
              master,
              """
              curl -w ' %{http_code}' -X POST http://master-host:15500/kv/set \\
                -H "Content-Type: application/json" \\
                -d '{"key":"user:2","value":"John Doe"}'\
              """);
      var failure = json(answer);
      assertEquals("UNKNOWN", failure.path("outcome").asText(), answer);
      assertTrue(answer.endsWith(" 504"), answer);
    } finally {
      replicas.forEach(ClusterNode::resume);
    }
    cluster.awaitAllServing();
  }

  /** Into a shell, at that node. */
  private static String type(ClusterNode node, String line) {
    var ours = line.replaceFirst("http://[a-z0-9-]+:[0-9]+", "http://" + node.http());
    assertNotEquals(line, ours);
    return Shell.run("bash", "-c", ours.replace("curl ", "curl -sS "));
  }

  private static JsonNode json(String text) throws IOException {
    return new ObjectMapper().readerFor(JsonNode.class).readValue(text);
  }
}
