package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.RecurringFault;
import io.quorate.chaos.load.CounterIncrementer;
import io.quorate.testing.TestScale;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that every increment is applied exactly once while leaders are repeatedly killed. */
class ExactlyOnceIT {
  private static final int COUNT = TestScale.of(200, 10_000);
  private static final int THREADS = 8;

  /** A fraction of the time that the increments take, so that they cannot finish first. */
  private static final Duration KILL_DELAY = Duration.ofMillis(200);

  private static final Duration RECOVERY_TIME = Duration.ofSeconds(2);

  @RegisterExtension
  static final SharedCluster SHARED = new SharedCluster(Cluster.named("exactly-once").inProcess());

  private final Cluster cluster = SHARED.get();

  @Test
  void incrementsByCompareAndSetCountOnce() throws Exception {
    countUnderKills(CounterIncrementer.byCompareAndSet(cluster.client(), "counter/cas", COUNT));
  }

  @Test
  void incrementsByTransactionCountOnce() throws Exception {
    countUnderKills(
        CounterIncrementer.byTransaction(cluster.client(), "counter/transaction", COUNT));
  }

  private void countUnderKills(CounterIncrementer increments) throws Exception {
    Fault kill =
        target -> {
          Fault.killedLeader().injectAndHeal(target);
          Thread.sleep(RECOVERY_TIME);
        };
    var kills = RecurringFault.start(cluster, KILL_DELAY, kill);
    try (kills) {
      increments.run(THREADS);
    }
    TestLog.line("%d increments during %d leader kills", COUNT, kills.injections());
    assertEquals(COUNT, increments.value());
    assertTrue(kills.injections() > 0, "inconclusive: no leader was killed during the increments");
  }
}
