package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that nodes purge the log while all members are caught up, and retain it while a member is
 * down.
 */
@Tag(Tier.STORAGE)
class LogRetentionIT {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int SPARED_BYTES = 32 << 20;

  @Test
  void retainsOnlyTheEntriesThatAMemberMayNeed() throws Exception {
    Cluster.named("kept-log")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "1GiB")
        .set("state.flush_bytes", "1MiB")
        .run(this::writeWithAllUpThenWithOneDown);
  }

  private void writeWithAllUpThenWithOneDown(Cluster cluster) {
    write(cluster, SPARED_BYTES * 3 / 2);
    Await.until(
        "every node purges fully replicated entries",
        Cluster.TIMEOUT,
        () ->
            cluster.nodes().stream()
                .allMatch(each -> cluster.status(each).raft().logStartIndex() > 1),
        cluster::describe);

    var offline = cluster.followers().getFirst();
    offline.kill();
    long needed = cluster.status(cluster.leader()).raft().appliedIndex();
    write(cluster, SPARED_BYTES * 3 / 2);
    // Every running node must retain the log entries that the stopped member lacks, because any of
    // these nodes may be the leader when that member returns.
    cluster.nodes().stream()
        .filter(ClusterNode::isUp)
        .map(cluster::status)
        .forEach(node -> {
          assertTrue(
              node.raft().logBytes() > SPARED_BYTES * 5L / 4,
              () -> "too little log retained: " + node);
          assertTrue(
              node.raft().logStartIndex() <= needed, () -> "needed entries were purged: " + node);
        });
    offline.start();
    cluster.awaitEqualDigests();
    assertEquals(0, cluster.status(offline).traffic().fullSyncs());
  }

  private static void write(Cluster cluster, int bytes) {
    try (var load = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      load.awaitAcknowledged(bytes / VALUE_BYTES);
    }
  }
}
