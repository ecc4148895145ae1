package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Damage;
import io.quorate.chaos.fault.Tampering;
import io.quorate.chaos.load.Load;
import io.quorate.client.Bytes;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScrubReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Nodes whose data was changed behind their back: a key on a replica, a byte of a replica's file, a
 * key on the leader. Each is found while writes go on, halts, and is healed by a resync.
 */
class ConsistencyCheckIT {
  private static final String KEY = "tampered";
  private static final Pattern TABLE = Pattern.compile(".*\\.sst");

  @Test
  void whatDiffersIsNamedHaltedAndHealed() throws Exception {
    Cluster.named("equal-copies")
        .set("replication.compare_interval", "1s")
        .set("state.flush_interval", "100ms")
        .allowErrors("this node halts", "could not be applied", "(?i)corrupt")
        .run(ConsistencyCheckIT::run);
  }

  private static void run(Cluster cluster) throws Exception {
    try (var load = Load.start(cluster.client(), 2, 4096)) {
      load.awaitAcknowledged(200);
      keyOnAReplica(cluster);
      byteOnAReplica(cluster);
      keyOnTheLeader(cluster);
      digestOfAReplica(cluster);
      load.stop();
      load.verify(cluster);
    }
  }

  private static void keyOnAReplica(Cluster cluster) throws IOException {
    assertEquals(ScrubReport.Result.MATCH, completeScrub(cluster).result());
    var wrong = cluster.followers().getFirst();
    stopOnceStored(cluster, wrong);
    Tampering.changeValue(wrong.group(), KEY);
    wrong.start();
    cluster.awaitAllServing();
    var found = completeScrub(cluster);
    assertEquals(1, found.differences().size(), found::toString);
    assertEquals(Bytes.utf8(KEY), found.differences().getFirst().key());
    assertEquals(List.of(wrong.name()), found.differences().getFirst().wrong());
    assertEquals(List.of(wrong.name()), found.differences().getFirst().unsound());
    heal(cluster, wrong, "key " + KEY);
  }

  private static void byteOnAReplica(Cluster cluster) throws IOException {
    var wrong = cluster.followers().getLast();
    stopOnceStored(cluster, wrong);
    var file = Damage.flipBytes(wrong.data(), TABLE).getFileName().toString();
    wrong.start();
    // What the node reads by itself may find it first.
    Await.until(
        "the damage is found",
        Cluster.SOON,
        () -> scrub(cluster).nodes().toString().contains(file) || isHalted(cluster, wrong),
        cluster::describe);
    heal(cluster, wrong, file);
  }

  private static void keyOnTheLeader(Cluster cluster) throws IOException {
    var wrong = cluster.followers().getFirst();
    stopOnceStored(cluster, wrong);
    Tampering.changeValue(wrong.group(), KEY);
    wrong.start();
    cluster.awaitAllServing();
    Await.until(
        wrong + " leads, once it has caught up",
        Cluster.SOON,
        () ->
            cluster
                .client()
                .admin()
                .transferLeadership(wrong.name(), Duration.ofSeconds(20))
                .leader()
                .equals(wrong.name()),
        cluster::describe);
    assertEquals(List.of(wrong.name()), completeScrub(cluster).differences().getFirst().wrong());
    awaitHalted(cluster, wrong, "key " + KEY);
    assertNotEquals(wrong, cluster.leader());
    heal(cluster, wrong, "key " + KEY);
  }

  /** No scrub is needed where the difference has an effect on what is written next. */
  private static void digestOfAReplica(Cluster cluster) throws IOException {
    var wrong = cluster.followers().getFirst();
    stopOnceStored(cluster, wrong);
    Tampering.raiseVersion(wrong.group(), KEY);
    wrong.start();
    cluster.awaitAllServing();
    cluster.client().kv().put(KEY, "from now on its version differs");
    awaitHalted(cluster, wrong, "since log index");
    wrong.terminate();
    wrong.start();
    heal(cluster, wrong, "since log index"); // it remembers
  }

  private static void stopOnceStored(Cluster cluster, ClusterNode node) {
    var written = cluster.client().kv().put(KEY, "equal").write().token().index();
    Await.until(
        node + " has it on its disk",
        Cluster.SOON,
        () -> cluster.status(node).durableIndex() >= written,
        cluster::describe);
    node.terminate();
  }

  /** Repeats the scrub while the leader has not yet reconnected to a restarted node. */
  private static ScrubReport completeScrub(Cluster cluster) {
    return Await.value(
        "a scrub checks every node",
        Cluster.SOON,
        () ->
            Optional.of(scrub(cluster))
                .filter(
                    report ->
                        report.nodes().stream()
                            .noneMatch(node -> node.result() == ScrubReport.Result.NOT_CHECKED)),
        cluster::describe);
  }

  private static ScrubReport scrub(Cluster cluster) {
    var admin = cluster.client().admin();
    var begun = admin.beginScrub("");
    return begun.result() != ScrubReport.Result.RUNNING
        ? begun
        : Await.value(
            "the scrub ends",
            Cluster.SOON,
            () ->
                Optional.of(admin.scrub())
                    .filter(scrub -> scrub.result() != ScrubReport.Result.RUNNING),
            cluster::describe);
  }

  private static boolean isHalted(Cluster cluster, ClusterNode node) {
    return cluster.status(node).state().equals("halted");
  }

  private static void awaitHalted(Cluster cluster, ClusterNode node, String why) {
    Await.until(node + " halts", Cluster.SOON, () -> isHalted(cluster, node), cluster::describe);
    var reason = cluster.status(node).reason();
    Report.line("%s", reason);
    assertTrue(reason.contains(why), reason);
  }

  private static void heal(Cluster cluster, ClusterNode node, String why) {
    awaitHalted(cluster, node, why);
    var admin = cluster.client().admin();
    var _ = admin.beginResync(node.name());
    Await.until(
        node + " has the leader's data",
        Cluster.SOON,
        () -> admin.resync(node.name()).state() == ResyncStatus.State.DONE,
        () -> admin.resync(node.name()) + "\n" + cluster.describe());
    cluster.awaitAllServing();
  }
}
