package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.client.Election;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Repeatedly kills the leader under load and checks that no acknowledged write is lost. */
@Tag(Tier.SERIAL)
class LeaderKilledIT {
  private static final int KILLS = TestScale.of(4, 20);
  private static final int WRITERS = 8;

  /**
   * The longest time without an acknowledged write that the test accepts. It is far above any
   * documented bound, because tighter timing checks are unreliable on a shared machine.
   */
  private static final Duration GENEROUS_MAX_GAP = Duration.ofSeconds(15);

  @Test
  void losesNoAcknowledgedWriteAndTheClientKeepsWorking() throws Exception {
    // Only the full run lasts long enough for the JIT warm-up.
    if (TestScale.isFull()) {
      Cluster.named("leader-killed")
          .preset("lan")
          .set("election.warm_up", "true")
          .run(this::killRepeatedly);
    } else {
      ReusableCluster.LAN.run(this::killRepeatedly);
    }
  }

  private void killRepeatedly(Cluster cluster) {
    var gaps = new ArrayList<Long>();
    try (var load = BackgroundWriters.start(cluster.client(), WRITERS)) {
      for (var kill = 1; kill <= KILLS; kill++) {
        load.awaitAcknowledged(50);
        gaps.add(killOnce(cluster, kill).toMillis());
        load.awaitAcknowledged(50);
      }
      load.stop();
      TestLog.line("leader killed %d times: %s", KILLS, load.ledger());
      load.verify(cluster);
    }
    gaps.sort(null);
    TestLog.line(
        "kill to first acknowledged write: median %d ms, worst %d ms, all %s",
        gaps.get(gaps.size() / 2), gaps.getLast(), gaps);
    assertTrue(gaps.getLast() < GENEROUS_MAX_GAP.toMillis());
  }

  private Duration killOnce(Cluster cluster, int number) {
    var victim = cluster.leader();
    var term = cluster.status(victim).raft().term();
    var start = System.nanoTime();
    victim.kill();
    var gap = FirstWriteTimer.after(start, cluster.client(), GENEROUS_MAX_GAP);
    var election = awaitElectionRecord(cluster, term);
    TestLog.line(
        "kill %d: %s → %s by %s, detected %d ms, elected %d ms, unavailable %d ms, first write %d"
            + " ms (measured by the client)",
        number,
        victim,
        election.to(),
        election.trigger(),
        election.timing().detected().map(Duration::toMillis).orElse(-1L),
        election.timing().elected().map(Duration::toMillis).orElse(-1L),
        election.timing().unavailable().map(Duration::toMillis).orElse(-1L),
        gap.toMillis());
    victim.start();
    cluster.awaitAllServing();
    return gap;
  }

  /**
   * Waits until the cluster's election history lists an election after the given term. A leader
   * that dies or steps down before it can accept writes does not appear in that history.
   */
  private Election awaitElectionRecord(Cluster cluster, long afterTerm) {
    return Await.value(
        "the leader change after term " + afterTerm + " is recorded",
        Cluster.TIMEOUT,
        () ->
            cluster.client().admin().elections(5).stream()
                .findFirst()
                .filter(election -> election.term() > afterTerm),
        () -> cluster.client().admin().elections(5).toString());
  }
}
