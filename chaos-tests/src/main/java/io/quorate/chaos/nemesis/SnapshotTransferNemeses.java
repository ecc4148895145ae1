package io.quorate.chaos.nemesis;

import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.InterruptedSnapshotTransfer;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.nemesis.Nemesis.Healer;
import java.time.Duration;
import java.util.List;

/**
 * Nemeses that interrupt a node during a full sync, in which the node receives a snapshot of all
 * data.
 */
final class SnapshotTransferNemeses {
  private static final int INTERRUPTIONS = 3;
  private static final int MAX_ATTEMPTS = 9;
  private static final int MAX_RECEIVING_MS = 2_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The number of bytes to write before forcing a snapshot transfer. This is more than the nodes
   * retain in their Raft logs, and takes eight seconds to transfer at the rate limit used in these
   * tests.
   */
  private static final int STATE_BYTES = 16 << 20;

  private static final int VALUE_BYTES = 32 << 10;
  private static final int WRITERS = 4;

  private SnapshotTransferNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        Nemesis.of(
            "interrupted-transfer",
            FaultMechanism.PROCESS,
            FaultImpact.ONE_WITH_DATA_LOSS,
            SnapshotTransferNemeses::interrupt));
  }

  /**
   * Wipes a follower and kills it repeatedly at random points while it is receiving a snapshot. The
   * test report records how far the transfer had progressed at each kill, to show that transfers
   * were really interrupted.
   */
  private static Healer interrupt(NemesisContext context) throws Exception {
    growState(context.cluster());
    var victim = context.reserveFollower();
    victim.kill();
    victim.wipe();
    var interruptions = 0;
    var previousBytes = 0L;
    for (var attempt = 0; attempt < MAX_ATTEMPTS && interruptions < INTERRUPTIONS; attempt++) {
      victim.start();
      awaitProgress(context.cluster(), victim, previousBytes);
      Thread.sleep(context.random().nextInt(MAX_RECEIVING_MS));
      victim.kill();
      var receivedBytes = InterruptedSnapshotTransfer.bytes(victim);
      if (receivedBytes > previousBytes) {
        interruptions++;
        previousBytes = receivedBytes;
        context
            .journal()
            .accept(
                "interrupted the full sync of %s after %,d bytes".formatted(victim, receivedBytes));
      } else {
        victim.wipe();
        previousBytes = 0;
        context
            .journal()
            .accept("killed %s while no full sync was in progress; retrying".formatted(victim));
      }
    }
    if (interruptions < INTERRUPTIONS) {
      context
          .journal()
          .accept(
              "INCOMPLETE TEST: interrupted only %d of the planned %d full syncs"
                  .formatted(interruptions, INTERRUPTIONS));
    }
    return () -> {
      victim.start();
      context.release(victim);
    };
  }

  /**
   * Writes data until the leader has purged the start of its log, so that an empty node needs a
   * snapshot to catch up. The snapshot must also be large enough for the test to interrupt its
   * transfer.
   */
  private static void growState(Cluster cluster) {
    try (var load = BackgroundWriters.start(cluster.client(), WRITERS, VALUE_BYTES)) {
      Await.until(
          "the state is large enough and the leader has purged its log",
          TIMEOUT,
          () ->
              load.ledger().acknowledgedCount() >= STATE_BYTES / VALUE_BYTES
                  && cluster.status(cluster.leader()).raft().logStartIndex() > 0,
          () -> load.ledger() + "; " + cluster.describe());
    }
  }

  /**
   * Blocks until the node has received more than {@code bytes} bytes of the snapshot, or the whole
   * snapshot.
   */
  private static void awaitProgress(Cluster cluster, ClusterNode node, long bytes) {
    Await.until(
        node + " is receiving or has received the snapshot",
        TIMEOUT,
        () -> {
          var status = cluster.status().get(node);
          return status != null
              && (status.traffic().snapshotBytesReceived() > bytes
                  || status.traffic().fullSyncs() > 0
                  || status.raft().appliedIndex() > 0);
        },
        cluster::describe);
  }
}
