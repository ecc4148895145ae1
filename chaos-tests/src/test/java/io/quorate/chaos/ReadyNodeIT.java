package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.testing.TestScale;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that once a restarted node reports that it is ready, an operator can stop a different node
 * without making the cluster unavailable.
 */
@Tag(Tier.SERIAL)
class ReadyNodeIT {
  /**
   * The time limit for the first successful write after a node is killed. That write takes about 1
   * s on an idle machine.
   */
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(10);

  private static final int ROUNDS = TestScale.of(1, 20);

  @Test
  void readyNodeKeepsTheQuorumWhenAnotherNodeFails() throws Exception {
    ReusableCluster.LAN.run(cluster -> {
      for (var round = 1; round <= ROUNDS; round++) {
        var restarted = cluster.followers().getFirst();
        var lost = cluster.followers().getLast();
        try (var load = BackgroundWriters.start(cluster.client(), 4)) {
          load.awaitAcknowledged(200);
          restarted.kill();
          load.awaitAcknowledged(200);
          restarted.start();
          restarted.awaitReady();
          lost.kill();
          var gap = FirstWriteTimer.after(System.nanoTime(), cluster.client(), MAX_WRITE_GAP);
          TestLog.line("round %d: first write %d ms after killing %s", round, gap.toMillis(), lost);
          assertTrue(gap.compareTo(MAX_WRITE_GAP) < 0);
          load.stop();
        }
        lost.start();
        cluster.awaitAllServing();
      }
    });
  }
}
