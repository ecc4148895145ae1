package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.BlackholedConnections;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests recovery when established peer connections silently drop all packets, without a reset,
 * while new connections still work.
 */
@Tag(Tier.CONSENSUS)
class SilentConnectionsIT {
  /**
   * The time limit for the cluster to recover from the dead connections. On an idle machine, a
   * leader is available after about 3 s, and all members are available after about 5 s.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Test
  void blackholedConnectionsAreReplacedWithinSeconds() throws Exception {
    Privileged.require("blackholing connections", FaultInjectionPrivileges.missingForNetworks());
    try (var connections = BlackholedConnections.create()) {
      Cluster.named("silent-connections")
          .preset("lan")
          .run(cluster -> {
            var leader = cluster.leader();
            var followers = cluster.followers();
            blackhole(cluster, connections, "to one follower", leader, followers.getFirst());
            blackhole(cluster, connections, "from one follower", followers.getLast(), leader);
            blackholeAll(cluster, connections);
            killLeaderOfSilentFollowers(cluster, connections);
          });
    }
  }

  private static void blackhole(
      Cluster cluster,
      BlackholedConnections connections,
      String description,
      ClusterNode from,
      ClusterNode to) {
    assertTrue(connections.blackhole(from, to) > 0);
    awaitAll(cluster, description);
  }

  private static void blackholeAll(Cluster cluster, BlackholedConnections connections) {
    for (var from : cluster.nodes()) {
      for (var to : cluster.nodes()) {
        if (from != to) {
          assertTrue(connections.blackhole(from, to) > 0);
        }
      }
    }
    awaitAll(cluster, "between all nodes");
  }

  private static void killLeaderOfSilentFollowers(
      Cluster cluster, BlackholedConnections connections) {
    var leader = cluster.leader();
    var followers = cluster.followers();
    assertTrue(connections.blackhole(followers.getFirst(), followers.getLast()) > 0);
    assertTrue(connections.blackhole(followers.getLast(), followers.getFirst()) > 0);
    leader.kill();
    awaitWrite(cluster, "between the followers and killing the leader", WriteConcern.MAJORITY);
    leader.start();
  }

  private static void awaitAll(Cluster cluster, String description) {
    awaitWrite(cluster, description, WriteConcern.MAJORITY);
    awaitWrite(cluster, description, WriteConcern.ALL);
  }

  private static void awaitWrite(Cluster cluster, String description, WriteConcern concern) {
    var startNanos = System.nanoTime();
    Await.until(
        "a write is acknowledged at " + concern + " after blackholing connections " + description,
        TIMEOUT,
        () -> {
          cluster
              .client()
              .kv()
              .withWriteConcern(concern)
              .withTimeout(Duration.ofMillis(500))
              .put("key", description);
          return true;
        },
        cluster::describe);
    TestLog.line(
        "after blackholing connections %s: acknowledged at %s after %d ms",
        description, concern, (System.nanoTime() - startNanos) / 1_000_000);
  }
}
