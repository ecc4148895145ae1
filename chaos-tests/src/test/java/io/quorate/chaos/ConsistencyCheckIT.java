package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FileCorruption;
import io.quorate.chaos.fault.StateTampering;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Bytes;
import io.quorate.client.NodeStatus;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the cluster detects tampered data under write load. The test stops a node and changes
 * a key on a replica, a byte in a replica's file, or a key on the leader. In each case the affected
 * node must halt, and copying the data from a healthy node must repair it.
 */
@Tag(Tier.STORAGE)
class ConsistencyCheckIT {
  private static final String KEY = "tampered";
  private static final String QUOTED_KEY = "key \"" + KEY + "\"";

  @Test
  void inconsistentNodeIsReportedHaltedAndRepaired() throws Exception {
    Cluster.named("equal-copies")
        .set("replication.corrupt_check_interval", "1s")
        .set("state.flush_interval", "100ms")
        .allowErrors("this node halts", "could not be applied", "(?i)corrupt")
        .run(ConsistencyCheckIT::run);
  }

  private static void run(Cluster cluster) throws Exception {
    try (var load = BackgroundWriters.start(cluster.client(), 2, 4096)) {
      load.awaitAcknowledged(200);
      tamperWithReplicaKey(cluster);
      corruptReplicaFile(cluster);
      tamperWithLeaderKey(cluster);
      divergeReplicaDigest(cluster);
      load.stop();
      load.verify(cluster);
    }
  }

  private static void tamperWithReplicaKey(Cluster cluster) throws IOException {
    assertEquals(ScrubReport.Result.MATCH, completeScrub(cluster).result());
    var victim = cluster.followers().getFirst();
    stopAfterPersistingKey(cluster, victim);
    StateTampering.changeValue(victim.group(), KEY);
    victim.start();
    cluster.awaitAllServing();
    var found = completeScrub(cluster);
    assertEquals(1, found.differences().size(), found::toString);
    assertEquals(Bytes.utf8(KEY), found.differences().getFirst().key());
    assertEquals(List.of(victim.name()), found.differences().getFirst().divergent());
    assertEquals(List.of(victim.name()), found.differences().getFirst().corrupt());
    repair(cluster, victim, QUOTED_KEY);
  }

  private static void corruptReplicaFile(Cluster cluster) throws IOException {
    var victim = cluster.followers().getLast();
    stopAfterPersistingKey(cluster, victim);
    var file = FileCorruption.flipKeyTable(victim.data()).getFileName().toString();
    victim.start();
    // A normal read on the node may detect the corruption before the scrub (the full data
    // comparison) does.
    Await.until(
        "the corruption is detected",
        Cluster.TIMEOUT,
        () -> scrub(cluster).nodes().toString().contains(file) || isHalted(cluster, victim),
        cluster::describe);
    repair(cluster, victim, file);
  }

  private static void tamperWithLeaderKey(Cluster cluster) throws IOException {
    var victim = cluster.followers().getFirst();
    stopAfterPersistingKey(cluster, victim);
    StateTampering.changeValue(victim.group(), KEY);
    victim.start();
    cluster.awaitAllServing();
    Await.until(
        victim + " catches up and becomes the leader",
        Cluster.TIMEOUT,
        () ->
            cluster
                .client()
                .admin()
                .transferLeadership(victim.name(), Duration.ofSeconds(20))
                .leader()
                .equals(victim.name()),
        cluster::describe);
    assertEquals(
        List.of(victim.name()), completeScrub(cluster).differences().getFirst().divergent());
    awaitHalted(cluster, victim, QUOTED_KEY);
    assertNotEquals(victim, cluster.leader());
    repair(cluster, victim, QUOTED_KEY);
  }

  /**
   * Tampers with a key's version on a replica and then writes that key again. The write makes the
   * replica's data digest differ from the leader's, so the replica must halt even though no scrub
   * (full data comparison) runs.
   */
  private static void divergeReplicaDigest(Cluster cluster) throws IOException {
    var victim = cluster.followers().getFirst();
    stopAfterPersistingKey(cluster, victim);
    StateTampering.raiseVersion(victim.group(), KEY);
    victim.start();
    cluster.awaitAllServing();
    cluster.client().kv().put(KEY, "from now on its version differs");
    awaitHalted(cluster, victim, "since log index");
    victim.terminate();
    victim.start();
    // The node must still be halted after the restart, so it needs an explicit repair.
    repair(cluster, victim, "since log index");
  }

  private static void stopAfterPersistingKey(Cluster cluster, ClusterNode node) {
    var written = cluster.client().kv().put(KEY, "equal").write().token().index();
    Await.until(
        node + " has persisted the write",
        Cluster.TIMEOUT,
        () -> cluster.status(node).storage().durableIndex() >= written,
        cluster::describe);
    node.terminate();
  }

  /**
   * Retries a scrub (a comparison of the nodes' data) until every node takes part. A scrub skips a
   * restarted node until the leader has reconnected to that node.
   */
  private static ScrubReport completeScrub(Cluster cluster) {
    return Await.value(
        "a scrub checks every node",
        Cluster.TIMEOUT,
        () ->
            Optional.of(scrub(cluster))
                .filter(report ->
                    report.nodes().stream()
                        .noneMatch(node -> node.result() == ScrubReport.Result.NOT_CHECKED)),
        cluster::describe);
  }

  private static ScrubReport scrub(Cluster cluster) {
    var admin = cluster.client().admin();
    var begun = admin.startScrub();
    return begun.result() != ScrubReport.Result.RUNNING
        ? begun
        : Await.value(
            "the scrub finishes",
            Cluster.TIMEOUT,
            () ->
                Optional.of(admin.scrubReport())
                    .filter(scrub -> scrub.result() != ScrubReport.Result.RUNNING),
            cluster::describe);
  }

  private static boolean isHalted(Cluster cluster, ClusterNode node) {
    return cluster.status(node).state() == NodeStatus.State.HALTED;
  }

  private static void awaitHalted(Cluster cluster, ClusterNode node, String expectedReason) {
    Await.until(node + " halts", Cluster.TIMEOUT, () -> isHalted(cluster, node), cluster::describe);
    var reason = cluster.status(node).reason().orElse("");
    TestLog.line("%s", reason);
    assertTrue(reason.contains(expectedReason), reason);
  }

  private static void repair(Cluster cluster, ClusterNode node, String expectedReason) {
    awaitHalted(cluster, node, expectedReason);
    var admin = cluster.client().admin();
    var _ = admin.startResync(node.name());
    Await.until(
        node + " finishes its resync",
        Cluster.TIMEOUT,
        () -> admin.resyncStatus(node.name()).state() == ResyncStatus.State.DONE,
        () -> admin.resyncStatus(node.name()) + "\n" + cluster.describe());
    cluster.awaitAllServing();
  }
}
