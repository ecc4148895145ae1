package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests sending a snapshot that is large compared with the JVM heap or the log to a new node. */
class LargeTransferIT {
  private static final long STATE_BYTES = TestScale.of(64L << 20, 2L << 30);
  private static final int VALUE_BYTES = 64 << 10;
  private static final Duration TIMEOUT = Duration.ofMinutes(TestScale.of(2, 20));
  private static final String HEAP = "256m";

  @Test
  void fullSyncOfALargeStateFitsInASmallHeap() throws Exception {
    Cluster.named("large-transfer")
        .laterNodes(1)
        .heap(HEAP)
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .run(this::addNode);
  }

  @Test
  @Tag(Tier.STORAGE)
  void oneFullSyncIsEnoughAlthoughTheWritesMeanwhileExceedTheLogSize() throws Exception {
    Cluster.named("slow-transfer")
        .laterNodes(1)
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .set("snapshot.rate_bytes_per_second", "4MiB")
        .run(cluster -> {
          write(cluster, 48 << 20);
          var added = cluster.node(4);
          added.start();
          added.awaitLogged("fetching snapshot", TIMEOUT);
          write(cluster, 32 << 20);
          cluster.awaitAllServing(TIMEOUT);
          cluster.awaitEqualDigests();
          assertEquals(1, cluster.status(added).traffic().fullSyncs());
        });
  }

  private static void write(Cluster cluster, int bytes) {
    try (var load = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      load.awaitAcknowledged(bytes / VALUE_BYTES);
    }
  }

  private void addNode(Cluster cluster) throws IOException {
    try (var load = BackgroundWriters.start(cluster.client(), 8, VALUE_BYTES)) {
      var writes = STATE_BYTES / VALUE_BYTES;
      Await.until(
          STATE_BYTES + " bytes are written",
          TIMEOUT,
          () -> load.ledger().acknowledgedCount() >= writes,
          () -> load.ledger().toString());
      load.stop();
      var added = cluster.node(4);
      var start = System.nanoTime();
      added.start();
      cluster.awaitAllServing(TIMEOUT);
      cluster.awaitEqualDigests();
      var status = cluster.status(added);
      TestLog.line(
          "%d MiB in %d transfers to a new node with a heap of %s: %d ms, peak memory %s",
          status.traffic().snapshotBytesReceived() >> 20,
          status.traffic().fullSyncs(),
          HEAP,
          (System.nanoTime() - start) / 1_000_000,
          peakMemory(added));
      assertTrue(status.traffic().fullSyncs() > 0, () -> "no full sync happened: " + status);
      assertTrue(
          status.traffic().snapshotBytesReceived() > STATE_BYTES * 9 / 10,
          () -> "too few bytes received: " + status);
      load.verify(cluster);
    }
  }

  private static String peakMemory(ClusterNode node) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + node.pid() + "/status")).stream()
        .filter(line -> line.startsWith("VmHWM"))
        .findFirst()
        .orElse("unknown");
  }
}
