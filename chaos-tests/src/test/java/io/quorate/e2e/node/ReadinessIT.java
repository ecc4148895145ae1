package io.quorate.e2e.node;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.chaos.explorer.TruthfulnessCheck;
import io.quorate.chaos.network.Connection;
import io.quorate.proto.v1.Consistency;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what a node reports about the reads and writes that it can serve. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test calls start().
class ReadinessIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private Cluster cluster;
  private TruthfulnessCheck reports;

  private static ClusterBuilder builder() {
    return Cluster.named("readiness")
        .inProcess()
        .set("raft.election_timeout_min", "300ms")
        .set("raft.election_timeout_max", "600ms")
        .set("raft.heartbeat_interval", "100ms");
  }

  private void start(ClusterBuilder builder) {
    cluster = clusters.start(builder);
    cluster.awaitAllServing();
    reports = new TruthfulnessCheck(cluster, Set.of());
    cluster.onClose(reports::close);
  }

  @Test
  void aFollowerThatStoresEntriesButAppliesThemLateIsNotReady() {
    start(builder().set("disk.stall_timeout", "1s"));
    var follower = cluster.followers().getFirst();
    follower.faults().slowApply(ofMillis(200));

    await()
        .pollInterval(ofMillis(10))
        .atMost(ofSeconds(30))
        .until(() -> {
          cluster.leader().direct().put("key", "value", Cluster.TIMEOUT);
          return !passes(follower, "/readyz");
        });
    assertTrue(passes(follower, "/livez"));

    follower.faults().end();
    await().atMost(Cluster.TIMEOUT).until(() -> passes(follower, "/readyz"));
    var _ = follower.direct().get("key", Consistency.LINEARIZABLE, ofSeconds(5));
  }

  @Test
  void aPrimaryWithoutItsWriteQuorumStaysReadyForWeakerReads() {
    start(builder().nodes(2).primary("sync"));
    var primary = cluster.leader();
    cluster.client().kv().put("key", "value");
    var replica = cluster.followers().getFirst();
    replica.kill();

    await().atMost(Cluster.TIMEOUT).until(() -> hasFault(primary, "read"));
    assertTrue(passes(primary, "/readyz"));
    assertFalse(passes(primary, "/writable"));
    var _ = primary.direct().get("key", Consistency.EVENTUAL, ofSeconds(5));
    cluster.start(replica.name());
  }

  @Test
  void entriesThatReachOnlyAMinorityAreNotProgress() {
    start(
        builder()
            .nodes(5)
            .set("disk.stall_timeout", "1s")
            .set("replication.mode", "async")
            .set("replication.auto_failover", "true"));
    var leader = cluster.leader();
    var kv = leader.client().kv().withTimeout(ofMillis(300));
    leader.client().kv().put("key", "value");
    for (var follower : cluster.followers().subList(0, 3)) {
      cluster.network().link(leader.name(), follower.name()).block(Connection.ENTRIES);
    }

    await()
        .pollInterval(ofMillis(300))
        .atMost(ofSeconds(20))
        .until(() -> {
          var _ = kv.async().put("key", "value");
          return leader.log().contains("commit fault");
        });
    cluster.network().heal();
  }

  @Test
  void aPrimaryWithASlowDiskReportsItsFaultAndKeepsAcceptingWrites() {
    start(builder().nodes(2).primary("async").set("disk.stall_timeout", "200ms"));
    var primary = cluster.leader();
    primary.faults().slowDisk(ofMillis(800));
    await().until(() -> hasFault(primary, "disk"));

    var reason = reports.status().orElseThrow().health().reason().orElse("");
    assertAll(
        () -> assertTrue(reason.contains(primary.name()) && reason.contains("disk"), reason),
        () -> {
          for (var i = 0; i < 2; i++) primary.direct().put("key", "value", Cluster.TIMEOUT);
        });
    primary.faults().end();
  }

  @Test
  void aBlockedPrimaryReportsItsFaultAndKeepsItsRole() {
    start(builder().primary("async").allowErrors(NodeFaults.BLOCKED_THREAD_ERRORS));
    var primary = cluster.leader();
    long term = primary.status().raft().term();
    primary.faults().block(NodeThread.PROPOSER);
    assertThrows(StatusRuntimeException.class, () -> primary.direct().put("k", "v", ofSeconds(1)));

    await().atMost(ofSeconds(20)).until(() -> !passes(primary, "/writable"));
    var reason = reports.status().orElseThrow().health().reason().orElse("");
    assertTrue(reason.contains(primary.name()) && reason.contains("blocked"), reason);

    primary.faults().end();
    cluster.client().kv().put("k", "v");
    assertEquals(primary, cluster.leader());
    assertEquals(term, primary.status().raft().term());
  }

  @Test
  void stalenessStaysSmallWhileIdleAndGrowsOnAFollowerThatIsCutOffWithTheLeader() {
    start(builder().nodes(5));
    var leader = cluster.leader();
    var follower = cluster.followers().getFirst();
    var minority = Set.of(leader, follower);
    cluster.client().kv().put("key", "before");
    long index = leader.status().raft().appliedIndex();
    await()
        .during(ofSeconds(4))
        .atMost(ofSeconds(15))
        .until(() -> minority.stream().map(this::stalenessMs).allMatch(ms -> 0 <= ms && ms < 3000));
    assertEquals(index, leader.status().raft().appliedIndex());

    for (var from : cluster.nodes()) {
      for (var to : cluster.nodes()) {
        if (minority.contains(from) != minority.contains(to)) {
          cluster.network().link(from.name(), to.name()).drop();
        }
      }
    }
    long cutNanos = System.nanoTime();
    await()
        .atMost(Cluster.TIMEOUT)
        .until(() -> {
          long sinceCutMs = (System.nanoTime() - cutNanos) / 1_000_000;
          minority.forEach(node -> assertTrue(stalenessMs(node) >= sinceCutMs, node::name));
          return sinceCutMs > 3000;
        });
    for (var node : minority) {
      var _ = node.direct().get("key", ofSeconds(30), ofSeconds(5));
      assertThrows(
          StatusRuntimeException.class,
          () -> node.direct().get("key", ofSeconds(2), ofMillis(300)));
    }
    cluster.network().heal();
  }

  private long stalenessMs(ClusterNode node) {
    return node.direct().get("key", Consistency.EVENTUAL, ofSeconds(5)).header().getStalenessMs();
  }

  private boolean passes(ClusterNode node, String probe) {
    return reports.probe(node, probe).startsWith("200");
  }

  private boolean hasFault(ClusterNode node, String kind) {
    return reports
        .probe(node, "/metrics")
        .lines()
        .anyMatch(line -> line.matches("quorate_health_fault.*kind=\"" + kind + "\".* 1(\\.0)?"));
  }
}
