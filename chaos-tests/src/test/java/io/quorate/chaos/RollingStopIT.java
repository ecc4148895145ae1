package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.BackgroundWriters;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Gracefully restarts each node in turn under load, as a rolling upgrade does. */
@Tag(Tier.SERIAL)
class RollingStopIT {
  private static final int WRITERS = 4;

  @Test
  void noCallFailsDuringARollingRestart() throws Exception {
    ReusableCluster.LAN.run(this::stopEach);
  }

  private void stopEach(Cluster cluster) throws Exception {
    var gaps = new ArrayList<Long>();
    try (var load = BackgroundWriters.start(cluster.client(), WRITERS)) {
      load.awaitAcknowledged(100);
      for (var node : cluster.nodes().reversed()) {
        var wasLeader = cluster.leader() == node;
        load.longestGap().longest();
        node.terminate();
        load.awaitAcknowledged(20);
        gaps.add(load.longestGap().longest().toMillis());
        TestLog.line(
            "stopped %s (leader: %s): %d ms without a write", node, wasLeader, gaps.getLast());
        node.start();
        cluster.awaitAllServing();
        load.awaitAcknowledged(20);
      }
      load.stop();
      TestLog.line("rolling stop: %s, gaps %s ms", load.ledger(), gaps);
      assertEquals(0, load.ledger().unknownCount() + load.ledger().rejectedCount(), "failed calls");
      load.verify(cluster);
    }
  }
}
