package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.proto.v1.Consistency;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests that each client request is counted once, on the node that received it, even if it was
 * forwarded to another node.
 */
class RequestMetricsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int REQUESTS_PER_NODE = 500;

  private static final Pattern COUNT =
      Pattern.compile(
          "quorate_(read|write)_seconds_count\\{.*?operation=\"(\\w+)\",outcome=\"(\\w+)\".*?}"
              + " (\\S+)");

  @Test
  void countsEachRequestOnceAcrossAllNodes() throws Exception {
    Cluster.named("request-metrics")
        // Use a long election timeout, because a spurious election would fail a request and
        // change the counts.
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(
            cluster -> {
              var before = requestCounts(cluster.nodes());
              for (var node : List.of(cluster.leader(), cluster.followers().getFirst())) {
                var direct = node.direct();
                for (var i = 0; i < REQUESTS_PER_NODE; i++) {
                  direct.put("key" + i, "value", TIMEOUT);
                  direct.get("key" + i, Consistency.LINEARIZABLE, TIMEOUT);
                }
                for (var i = 0; i < 5; i++) {
                  assertThrows(
                      StatusRuntimeException.class, () -> direct.put("", "no key", TIMEOUT));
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
            });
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
