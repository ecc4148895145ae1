package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.PutOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the remaining times that reads report while nothing is written. */
@Timeout(120)
class RemainingTimeIT {
  private static final Duration TTL = Duration.ofMinutes(10);

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void everyNodeCountsDownWithoutLogEntries() throws Exception {
    var builder = Cluster.named("remaining").inProcess().nodes(3);
    var cluster = clusters.start(builder.mirror("m1", "n1").mirror("m2", "m1"));
    var leader = cluster.leader();
    var late = cluster.followers().getLast();
    cluster.stop(late.name());
    long startNanos = System.nanoTime();
    long lease = leader.client().leases().grant(TTL).id();
    String path = "/v1/leases/" + lease;
    // A new cluster may still write an entry of its own.
    var firstSeenMs = new HashMap<Long, Long>();
    await()
        .atMost(Duration.ofSeconds(15))
        .until(() -> {
          long earlierIndex = leader.status().raft().appliedIndex();
          long remainingMs = read(leader, path, "remaining_ms");
          firstSeenMs.putIfAbsent(earlierIndex, remainingMs);
          long index = leader.status().raft().appliedIndex();
          return firstSeenMs.getOrDefault(index, 0L) - remainingMs > 3000;
        });

    // These nodes receive the lease long after it was granted.
    cluster.start(late.name(), "m1", "m2");
    cluster.awaitMirrorsServing();
    for (var node : List.of(late, cluster.node("m1"), cluster.node("m2"))) {
      long onLeaderMs = read(leader, path, "remaining_ms");
      await()
          .atMost(Duration.ofSeconds(2))
          .until(() -> read(node, path, "remaining_ms") <= onLeaderMs);
      long remainingMs = read(node, path, "remaining_ms");
      long elapsedMs = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
      assertTrue(remainingMs >= TTL.toMillis() - elapsedMs - 100, node + ": " + remainingMs);
    }
  }

  @Test
  void anAppointedPrimaryCountsDownTheTimeToLiveOfAKeyBetweenLogEntries() throws Exception {
    var cluster = clusters.start(Cluster.named("remaining").inProcess().nodes(1).primary("async"));
    var node = cluster.node("n1");
    node.client().kv().put("k", "v", PutOptions.defaults().withTtl(TTL));
    await()
        .atMost(Duration.ofSeconds(8))
        .until(() -> {
          long index = node.status().raft().appliedIndex();
          long earlierMs = read(node, "/v1/keys/k", "ttl_ms");
          return earlierMs > read(node, "/v1/keys/k", "ttl_ms")
              && index == node.status().raft().appliedIndex();
        });
  }

  private static long read(ClusterNode node, String path, String field) throws Exception {
    String response = node.httpGet(path);
    assertTrue(response.startsWith("200 "), response);
    return new ObjectMapper().readTree(response.substring(4)).findValue(field).asLong();
  }
}
