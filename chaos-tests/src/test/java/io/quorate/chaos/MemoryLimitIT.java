package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.chaos.fault.MemoryCgroup;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.harness.os.PortAllocator;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests nodes that are started by the launcher, each in its own cgroup with a memory limit and
 * without any memory setting.
 */
@Tag(Tier.STORAGE)
class MemoryLimitIT {
  private static final Duration DURATION = Duration.ofSeconds(TestScale.of(60, 600));
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The time for downloading up to 1 GB, or for catching up afterward, on two saturated cores. */
  private static final Duration SYNC_TIMEOUT = Duration.ofMinutes(5);

  /** More values than the log retains once all nodes have them, which forces a full sync. */
  private static final int PUTS_BEFORE_FULL_SYNC = 1_000;

  private final List<MemoryCgroup> groups = new ArrayList<>();
  private final long[] peakMib = new long[3];

  @BeforeEach
  void requireCgroups() {
    Privileged.require("memory limits", MemoryCgroup.missing());
  }

  @AfterEach
  void deleteCgroups() {
    groups.forEach(MemoryCgroup::close);
  }

  private ClusterBuilder limitedTo(int mebibytes) {
    return Cluster.named("memory-" + mebibytes)
        .productionJvm()
        .site(_ -> {
          groups.add(new MemoryCgroup((long) mebibytes << 20));
          return new NodePlacement.Location(
              "127.0.0.1", PortAllocator.block(), groups.getLast().commandPrefix());
        });
  }

  @Test
  void aNodeRefusesToStartBelowTheMinimum() {
    var cluster = limitedTo(256).nodes(1).build();
    try {
      var node = cluster.node(1);
      node.start();
      assertEquals(2, node.awaitExit(Cluster.TIMEOUT));
      assertTrue(node.log().contains("at least 512MiB"), () -> node.log().tail(10));
      assertTrue(node.log().contains("raise the limit"), () -> node.log().tail(10));
    } finally {
      ClusterBuilder.discard(cluster);
    }
  }

  @Test
  void nodesKeepServingMixedLoadIn512MiB() throws Exception {
    // Use the production log size. The log must hold the writes that arrive during the full sync.
    limitedTo(512).set("raft.log_retention_bytes", "512MiB").run(this::serveMixedLoad);
  }

  private void serveMixedLoad(Cluster cluster) throws Exception {
    for (var node : cluster.nodes()) {
      assertTrue(node.log().contains("the memory budget is 512 MiB"), () -> node.log().tail(10));
    }
    try (var writers = BackgroundWriters.start(cluster.client(), 1)) {
      try (var load = new MixedLoad(cluster.client())) {
        var start = System.nanoTime();
        while (load.completed(MixedLoad.Kind.PUT) < PUTS_BEFORE_FULL_SYNC) {
          requireProgress(cluster, load);
        }
        var follower = cluster.followers().getFirst();
        follower.kill();
        follower.wipeState();
        follower.start();
        Await.until(
            "the full sync finishes under load",
            SYNC_TIMEOUT,
            () -> {
              requireProgress(cluster, load);
              return follower.log().contains("full sync done");
            },
            () -> follower.log().tail(10));
        while (System.nanoTime() - start < DURATION.toNanos()) {
          requireProgress(cluster, load);
        }
      }
      writers.stop();
      cluster.awaitAllServing(SYNC_TIMEOUT);
      writers.verify(cluster);
    }
    for (var group : groups) assertEquals(0, group.kills());
  }

  /** Runs the load for one interval, and until every kind of operation has succeeded again. */
  private void requireProgress(Cluster cluster, MixedLoad load) {
    var kinds = List.of(MixedLoad.Kind.values());
    var before = kinds.stream().map(load::completed).toList();
    Arrays.fill(peakMib, 0);
    Await.during("all nodes are running", INTERVAL, () -> sample(cluster), cluster::describe);
    for (var i = 0; i < kinds.size(); i++) {
      var kind = kinds.get(i);
      long count = before.get(i);
      Await.until(
          kind + " succeeds", Cluster.TIMEOUT, () -> load.completed(kind) > count, load::toString);
    }
    TestLog.line("peak anonymous memory %s MiB; %s", Arrays.toString(peakMib), load);
  }

  /** Records the nodes' memory use, and returns whether all of them are running. */
  private boolean sample(Cluster cluster) throws IOException {
    for (var i = 0; i < groups.size(); i++) {
      peakMib[i] = Math.max(peakMib[i], groups.get(i).anonymousBytes() >> 20);
    }
    return cluster.nodes().stream().allMatch(ClusterNode::isRunning);
  }
}
