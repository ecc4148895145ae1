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

/** What clients asked of any node is counted once, where it came in, though another did it. */
class RequestMetricsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int EACH = 500;

  private static final Pattern COUNT =
      Pattern.compile(
          "quorate_(read|write)_seconds_count\\{.*?operation=\"(\\w+)\",outcome=\"(\\w+)\".*?}"
              + " (\\S+)");

  @Test
  void allNodesTogetherHaveCountedEachRequestOnce() throws Exception {
    Cluster.named("request-metrics")
        .set("raft.election_timeout_min", "3s") // an election would fail a request
        .set("raft.election_timeout_max", "4s")
        .run(
            cluster -> {
              var before = counted(cluster.nodes());
              for (var node : List.of(cluster.leader(), cluster.followers().getFirst())) {
                var direct = node.direct();
                for (var i = 0; i < EACH; i++) {
                  direct.put("key" + i, "value", PATIENCE);
                  direct.get("key" + i, Consistency.LINEARIZABLE, PATIENCE);
                }
                for (var i = 0; i < 5; i++) {
                  assertThrows(
                      StatusRuntimeException.class, () -> direct.put("", "no key", PATIENCE));
                }
              }
              var after = counted(cluster.nodes());
              before.forEach((what, count) -> after.merge(what, -count, Integer::sum));
              after.values().removeIf(count -> count == 0);
              assertEquals(
                  Map.of(
                      "read get ok",
                      2 * EACH,
                      "write put ok",
                      2 * EACH,
                      "write put invalid_argument",
                      10),
                  after);
            });
  }

  /** Over all nodes. */
  private static Map<String, Integer> counted(List<ClusterNode> nodes)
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
