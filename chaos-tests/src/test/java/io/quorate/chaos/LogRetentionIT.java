package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.Load;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The log is short while nobody needs it, and long while somebody is away. */
@Tag(Tier.STORAGE)
class LogRetentionIT {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int SPARED_BYTES = 32 << 20;

  @Test
  void whatIsKeptIsWhatAMemberMayNeed() throws Exception {
    Cluster.named("kept-log")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_keep_bytes", "1GiB")
        .set("state.flush_bytes", "1MiB")
        .run(this::writeWithAllAndWithoutOne);
  }

  private void writeWithAllAndWithoutOne(Cluster cluster) {
    write(cluster, SPARED_BYTES * 3 / 2);
    Await.until(
        "no node keeps what all have",
        Cluster.SOON,
        () -> cluster.nodes().stream().allMatch(each -> cluster.status(each).logStartIndex() > 1),
        cluster::describe);

    var away = cluster.followers().getFirst();
    away.kill();
    long needed = cluster.status(cluster.leader()).appliedIndex();
    write(cluster, SPARED_BYTES * 3 / 2);
    // Whoever leads when it comes back has what it needs.
    cluster.nodes().stream()
        .filter(ClusterNode::isUp)
        .map(cluster::status)
        .forEach(
            node -> {
              assertTrue(node.logBytes() > SPARED_BYTES * 5L / 4, () -> "too little: " + node);
              assertTrue(node.logStartIndex() <= needed, () -> "too late: " + node);
            });
    away.start();
    cluster.awaitEqualDigests();
    assertEquals(0, cluster.status(away).fullSyncs());
  }

  private static void write(Cluster cluster, int bytes) {
    try (var load = Load.start(cluster.client(), 4, VALUE_BYTES)) {
      load.awaitAcknowledged(bytes / VALUE_BYTES);
    }
  }
}
