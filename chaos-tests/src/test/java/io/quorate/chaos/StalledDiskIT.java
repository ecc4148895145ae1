package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.client.NodeStatus;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stalls a node's disk, so that writes and fsyncs never return while the process keeps running. */
@Tag(Tier.SERIAL)
class StalledDiskIT {
  private static final int MEGABYTES = 256;

  /**
   * The time limit for the first write after the disk stalls. The documented bound is 3 s, which
   * the full-scale run enforces. The default run allows more, because the machine may be busy.
   */
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(TestScale.of(15, 3));

  private final Map<ClusterNode, LoopDisk> disks = new HashMap<>();

  @Test
  void stalledLeaderIsReplacedAndRecoversWithoutARestart() throws Exception {
    Privileged.require("a hanging disk", FaultInjectionPrivileges.missingForDisks());
    Cluster.named("stalled-disk")
        .preset("lan")
        .set("disk.min_free_bytes", "16MiB")
        .beforeStart(this::mount)
        .run(cluster -> {
          stallTheLeader(cluster, "hangs", node -> disk(node).freeze(), LoopDisk::thaw);
          stallAFollower(cluster);
        });
  }

  @Test
  @Tag(Tier.STORAGE)
  void extremelySlowDiskIsTreatedAsStalled() throws Exception {
    Privileged.require("a slow disk", FaultInjectionPrivileges.missingForSlowDisks());
    Cluster.named("slow-disk")
        .preset("lan")
        .set("disk.min_free_bytes", "16MiB")
        .beforeStart(this::mount)
        .run(cluster ->
            stallTheLeader(
                cluster,
                "writes one byte per second",
                node -> disk(node).slowDown(node.pid(), 1),
                LoopDisk::speedUp));
  }

  private void mount(Cluster cluster) {
    for (var node : cluster.nodes()) {
      var disk = LoopDisk.mount(node.data().resolveSibling("disk.img"), node.data(), MEGABYTES);
      disks.put(node, disk);
      cluster.onClose(disk::close);
    }
  }

  private LoopDisk disk(ClusterNode node) {
    return Objects.requireNonNull(disks.get(node));
  }

  private void stallTheLeader(
      Cluster cluster, String description, Consumer<ClusterNode> stall, Consumer<LoopDisk> heal) {
    try (var load = BackgroundWriters.start(cluster.client(), 4)) {
      load.awaitAcknowledged(50);
      var stalled = cluster.leader();
      var pid = stalled.pid();
      var start = System.nanoTime();
      try {
        stall.accept(stalled);
        var gap = FirstWriteTimer.after(start, cluster.client(), MAX_WRITE_GAP);
        TestLog.line(
            "the leader's disk %s: first acknowledged write after %d ms",
            description, gap.toMillis());
        assertTrue(gap.compareTo(MAX_WRITE_GAP) < 0);
        var leader = cluster.leader();
        assertNotEquals(stalled, leader);
        awaitState(cluster, stalled, NodeStatus.State.DISK_STALLED);
        TestLog.line("%s: %s", stalled, cluster.status(stalled).reason().orElse(""));
        load.awaitAcknowledged(100);
      } finally {
        // Heal the disk even if the test fails, because a process that is blocked on a stalled
        // disk cannot be killed.
        heal.accept(disk(stalled));
      }

      cluster.awaitAllServing();
      assertEquals(pid, stalled.pid(), "the node should recover without a restart");
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
    }
  }

  private void stallAFollower(Cluster cluster) {
    try (var load = BackgroundWriters.start(cluster.client(), 4)) {
      load.awaitAcknowledged(50);
      var leader = cluster.leader();
      var term = cluster.status(leader).raft().term();
      var stalled = cluster.followers().getFirst();
      disk(stalled).freeze();
      awaitState(cluster, stalled, NodeStatus.State.DISK_STALLED);
      load.awaitAcknowledged(200);
      disk(stalled).thaw();
      cluster.awaitAllServing();
      load.awaitAcknowledged(50);
      assertEquals(leader, cluster.leader(), "the leader should not change");
      assertEquals(term, cluster.status(leader).raft().term(), "the term should not change");
      load.stop();
      load.verify(cluster);
    }
  }

  private static void awaitState(Cluster cluster, ClusterNode node, NodeStatus.State state) {
    Await.until(
        node + " reports the state " + state,
        Cluster.TIMEOUT,
        () -> cluster.status(node).state() == state,
        cluster::describe);
  }
}
