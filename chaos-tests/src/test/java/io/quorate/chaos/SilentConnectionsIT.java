package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Privileges;
import io.quorate.chaos.fault.SilentConnections;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections between nodes go silent without a reset, and new ones work. */
@Tag(Tier.CONSENSUS)
class SilentConnectionsIT {
  /** On a machine at rest: 3 s to a leader, 5 s to all members. */
  private static final Duration BOUND = Duration.ofSeconds(30);

  @Test
  void areReplacedWithinSeconds() throws Exception {
    Privileged.require("connections that go silent", Privileges.missingForNetworks());
    try (var silence = SilentConnections.create()) {
      Cluster.named("silent-connections")
          .preset("lan")
          .run(
              cluster -> {
                var leader = cluster.leader();
                var followers = cluster.followers();
                swallow(cluster, silence, "to one follower", leader, followers.getFirst());
                swallow(cluster, silence, "from one follower", followers.getLast(), leader);
                swallowAll(cluster, silence);
                killLeaderOfSilentFollowers(cluster, silence);
              });
    }
  }

  private static void swallow(
      Cluster cluster, SilentConnections silence, String what, ClusterNode from, ClusterNode to) {
    assertTrue(silence.swallow(from, to) > 0);
    awaitAll(cluster, what);
  }

  private static void swallowAll(Cluster cluster, SilentConnections silence) {
    for (var from : cluster.nodes()) {
      for (var to : cluster.nodes()) {
        if (from != to) {
          assertTrue(silence.swallow(from, to) > 0);
        }
      }
    }
    awaitAll(cluster, "of all");
  }

  private static void killLeaderOfSilentFollowers(Cluster cluster, SilentConnections silence) {
    var leader = cluster.leader();
    var followers = cluster.followers();
    assertTrue(silence.swallow(followers.getFirst(), followers.getLast()) > 0);
    assertTrue(silence.swallow(followers.getLast(), followers.getFirst()) > 0);
    leader.kill();
    awaitWrite(cluster, "between the followers, and the leader killed", WriteConcern.MAJORITY);
    leader.start();
  }

  private static void awaitAll(Cluster cluster, String what) {
    awaitWrite(cluster, what, WriteConcern.MAJORITY);
    awaitWrite(cluster, what, WriteConcern.ALL);
  }

  private static void awaitWrite(Cluster cluster, String what, WriteConcern concern) {
    var begun = System.nanoTime();
    Await.until(
        "a write is acknowledged at " + concern + " after silence " + what,
        BOUND,
        () -> {
          cluster
              .client()
              .kv()
              .withConcern(concern)
              .withTimeout(Duration.ofMillis(500))
              .put("key", what);
          return true;
        },
        cluster::describe);
    Report.line(
        "silence %s: acknowledged at %s after %d ms",
        what, concern, (System.nanoTime() - begun) / 1_000_000);
  }
}
