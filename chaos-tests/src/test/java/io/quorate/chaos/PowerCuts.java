package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.load.BackgroundWriters;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** Cuts the power of all nodes right after an event that renames or creates files. */
final class PowerCuts {
  private static final int DISK_MEGABYTES = 1024;
  private static final int WRITERS = 4;
  private static final String LARGE_VALUE = "v".repeat(900 << 10);

  /** The event that immediately precedes the power cut. */
  enum Event {
    ELECTION,
    PROMOTION,
    RESTART,
    SEGMENT_ROLL
  }

  private final LoopDisk.FileSystem type;
  private final List<LoopDisk> disks = new ArrayList<>();
  private int largeValues;

  private PowerCuts(LoopDisk.FileSystem type) {
    this.type = type;
  }

  /** Starts one cluster and cuts its power {@code rounds} times after each of the events. */
  static void run(ClusterBuilder builder, LoopDisk.FileSystem type, int rounds, Event... events)
      throws Exception {
    Privileged.require("power cuts on " + type, FaultInjectionPrivileges.missingForDisks(type));
    var cuts = new PowerCuts(type);
    builder
        .set("raft.log_segment_size", "4MiB")
        // Allow any logged error except a startup failure. After the simulated power cut, every
        // disk write fails until the test kills the node.
        .allowErrors("^(?!.*cannot start)")
        .beforeStart(cuts::mountDisks)
        .run(cluster -> {
          for (var round = 1; round <= rounds; round++) {
            for (var event : events) {
              cuts.cutAfter(cluster, event);
            }
          }
        });
  }

  private void mountDisks(Cluster cluster) {
    for (var node : cluster.nodes()) {
      var image = cluster.directory().resolve(node.name() + ".img");
      var disk = LoopDisk.mount(image, node.data(), DISK_MEGABYTES, type);
      disks.add(disk);
      cluster.onClose(disk::close);
    }
  }

  private void cutAfter(Cluster cluster, Event event) throws IOException {
    var identities = identities(cluster);
    // Btrfs can lose the rename of a log segment if the segment has not been fsynced since the
    // last Btrfs transaction commit. To provoke this, sync the file system now, and start the
    // client writes only after the event that renames the segment.
    disks.forEach(LoopDisk::sync);
    var written = trigger(cluster, event);
    try (var load = BackgroundWriters.start(cluster.client(), WRITERS).paced()) {
      load.awaitAcknowledged(3 * WRITERS);

      disks.parallelStream().forEach(LoopDisk::cutPower);
      cluster.nodes().forEach(ClusterNode::kill);
      disks.forEach(LoopDisk::restorePower);
      cluster.nodes().forEach(ClusterNode::start);

      cluster.awaitAllServing();
      load.awaitAcknowledged(10);
      load.stop();
      load.verify(cluster);
      for (var key : written) {
        assertTrue(cluster.client().kv().get(key).found(), key);
      }
      assertEquals(identities, identities(cluster));
      // Check that no node had to repair its log during startup, because a repair would hide a
      // missing fsync.
      for (var node : cluster.nodes()) {
        assertFalse(node.log().contains("whose rename was lost"), node + " lost a segment rename");
        assertFalse(node.log().contains("raising the stored term"), node + " forgot its term");
      }
      TestLog.line("%s, power cut after %s: %s", type, event, load.ledger());
    }
  }

  /**
   * Triggers the event that precedes the power cut, and returns the keys that were written to
   * trigger it.
   */
  private List<String> trigger(Cluster cluster, Event event) throws IOException {
    var written = new ArrayList<String>();
    var leader = cluster.leader();
    var other = cluster.followers().getFirst().name();
    switch (event) {
      case ELECTION ->
          // Retry the leadership transfer, because it is rejected while the target node is too
          // slow.
          Await.until(
              other + " is the leader",
              Cluster.TIMEOUT,
              () ->
                  cluster
                      .client()
                      .admin()
                      .transferLeadership(other, Cluster.TIMEOUT)
                      .leader()
                      .equals(other),
              cluster::describe);
      case PROMOTION ->
          assertTrue(
              cluster.client().replication().withTimeout(Cluster.TIMEOUT).promote(other).done());
      case RESTART -> {
        cluster.nodes().forEach(ClusterNode::kill);
        cluster.nodes().forEach(ClusterNode::start);
        cluster.awaitAllServing();
      }
      case SEGMENT_ROLL -> {
        var before = openSegments(leader);
        while (before.containsAll(openSegments(leader))) {
          disks.forEach(LoopDisk::sync);
          var key = "large/" + largeValues++;
          cluster.client().kv().put(key, LARGE_VALUE);
          written.add(key);
        }
      }
    }
    return written;
  }

  private static List<String> openSegments(ClusterNode node) throws IOException {
    try (var files = Files.list(node.group().resolve("current"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("log_inprogress_"))
          .toList();
    }
  }

  private static List<String> identities(Cluster cluster) {
    return cluster.nodes().stream().map(node -> cluster.status(node).id()).toList();
  }
}
