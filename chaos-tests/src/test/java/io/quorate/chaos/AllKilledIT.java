package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.testing.TestScale;
import org.junit.jupiter.api.Test;

/** Kills all nodes simultaneously under load and checks that no acknowledged write is lost. */
class AllKilledIT {
  private static final int ROUNDS = TestScale.of(1, 10);
  private static final int WRITERS = 8;

  @Test
  void losesNoAcknowledgedWrite() throws Exception {
    Cluster.named("all-killed")
        .run(cluster -> {
          try (var load = BackgroundWriters.start(cluster.client(), WRITERS).paced()) {
            for (var round = 0; round < ROUNDS; round++) {
              load.awaitAcknowledged(200);
              cluster.nodes().parallelStream().forEach(ClusterNode::kill);
              cluster.nodes().forEach(ClusterNode::start);
              cluster.awaitAllServing();
              load.awaitAcknowledged(50);
            }
            load.stop();
            TestLog.line("killed all nodes %d times: %s", ROUNDS, load.ledger());
            load.verify(cluster);
          }
        });
  }
}
