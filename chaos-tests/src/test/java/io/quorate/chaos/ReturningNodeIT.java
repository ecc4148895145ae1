package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a restarted follower catches up by the cheapest safe method: replicating the log or
 * receiving a snapshot.
 */
class ReturningNodeIT {
  private static final int VALUE_BYTES = 32 << 10;

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("returning-node")
              .inProcess()
              .set("raft.log_segment_size", "4MiB")
              .set("raft.log_retention_bytes", "8MiB")
              .set("state.flush_bytes", "1MiB"));

  private final Cluster cluster = SHARED.get();

  @Test
  void catchesUpFromTheLogAfterAShortOutage() {
    var node = cluster.followers().getFirst();
    node.kill();
    try (var load = BackgroundWriters.start(cluster.client(), 2)) {
      load.awaitAcknowledged(100);
    }
    node.start();
    cluster.awaitEqualDigests();
    assertEquals(0, cluster.status(node).traffic().fullSyncs());
    assertTrue(
        cluster.status(node).traffic().logBytesReceived() > 0,
        "the node should have received log entries");
  }

  @Test
  void catchesUpByFullSyncAfterTheLogIsPurged() {
    var node = cluster.followers().getLast();
    var before = cluster.status(node);
    node.kill();
    writeUntilPurged(before.raft().appliedIndex());
    node.start();
    cluster.awaitEqualDigests();
    var after = cluster.status(node);
    assertEquals(
        before.id(),
        after.id(),
        "the node should keep its ID because its votes and log are intact");
    assertTrue(after.traffic().fullSyncs() > 0, () -> "no full sync: " + after);
    assertTrue(after.traffic().snapshotBytesReceived() > 0, () -> "no bytes received: " + after);
    TestLog.line("full sync of %d bytes", after.traffic().snapshotBytesReceived());
  }

  private void writeUntilPurged(long index) {
    var up = cluster.nodes().stream().filter(ClusterNode::isUp).toList();
    try (var load = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      Await.until(
          "the log before " + index + " is purged on all running nodes",
          Cluster.TIMEOUT,
          () ->
              up.stream().allMatch(each -> cluster.status(each).raft().logStartIndex() > index + 1),
          () -> load.ledger() + "; " + cluster.describe());
    }
  }
}
