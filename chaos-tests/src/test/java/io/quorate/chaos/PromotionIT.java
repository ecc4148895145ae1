package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.PromotionResult;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Promotes replicas under load, alternating between failovers after a kill and planned switchovers.
 */
@Tag(Tier.SMOKE)
class PromotionIT {
  @Test
  void losesNoAcknowledgedWriteAndFormerPrimariesRejoin() throws Exception {
    Cluster.named("promotion")
        .primary("semi-sync")
        .run(cluster -> {
          var random = new Random(TestSeed.random("promotion").nextLong());
          var failovers = new ArrayList<PromotionResult>();
          var planned = new ArrayList<PromotionResult>();
          try (var load = BackgroundWriters.start(cluster.client(), 4).paced()) {
            for (var round = 0; round < TestScale.of(2, 50); round++) {
              load.awaitAcknowledged(50);
              var primary = cluster.leader();
              var others = cluster.nodes().stream().filter(node -> !node.equals(primary)).toList();
              var next = others.get(random.nextInt(others.size()));
              var killPrimary = round % 2 == 0;
              if (killPrimary) {
                primary.kill();
              }
              var promotion =
                  cluster.client().replication().withTimeout(Cluster.TIMEOUT).promote(next.name());
              (killPrimary ? failovers : planned).add(promotion);
              assertTrue(promotion.done(), promotion::toString);
              assertEquals(next.name(), promotion.to());
              load.awaitAcknowledged(50);
              if (killPrimary) {
                primary.start();
              }
              cluster.awaitAllServing();
            }
            load.stop();
            load.verify(cluster);
          }
          TestLog.line("write unavailability after a kill: %s", times(failovers));
          TestLog.line("write unavailability in planned switchovers: %s", times(planned));
        });
  }

  private static String times(List<PromotionResult> promotions) {
    return promotions.stream()
        .map(promotion -> promotion.unavailable().toMillis() + " ms")
        .collect(Collectors.joining(", "));
  }
}
