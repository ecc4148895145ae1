package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.Network;
import io.quorate.chaos.fault.Privileges;
import io.quorate.chaos.fault.RecurringFault;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Consistency;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * What the leader acknowledged, a linearizable read on a follower sees, whatever happens meanwhile.
 */
class FollowerReadIT {
  private static final int TRIES = Scale.of(600, 10_000);
  private static final int THREADS = 4;
  private static final double ENOUGH = 0.3;
  private static final Duration CALL = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofMillis(400);
  private static final Duration BETWEEN = Duration.ofMillis(700);

  /** Reads tried after an acknowledged write, reads answered, reads that missed it. */
  private record Tally(AtomicInteger tried, AtomicInteger answered, AtomicInteger missed) {
    Tally() {
      this(new AtomicInteger(), new AtomicInteger(), new AtomicInteger());
    }
  }

  @Test
  void missesNoAcknowledgedWrite() throws Exception {
    if (Privileges.missingForNetworks().isPresent()) {
      // The windows of pauses and step-downs need nothing; only the lossy one is left out.
      Report.line("NOT TESTED: a lossy network: %s", Privileges.missingForNetworks().get());
      var faults = faults();
      Cluster.named("follower-read").preset("lan").run(cluster -> readInWindows(cluster, faults));
      return;
    }
    try (var network = Network.create()) {
      var faults = faults();
      faults.put("a lossy network", lossy(network));
      Cluster.named("follower-read")
          .preset("lan")
          .site(network)
          .run(cluster -> readInWindows(cluster, faults));
    }
  }

  private static Map<String, Fault> faults() {
    var faults = new LinkedHashMap<String, Fault>();
    faults.put("step-downs", Fault.stepDown());
    faults.put("paused leaders", Fault.pausedLeader(PAUSE));
    return faults;
  }

  private static Fault lossy(Network network) {
    return cluster -> {
      network.lose(cluster.leader(), 30);
      Thread.sleep(PAUSE);
      network.heal();
    };
  }

  private void readInWindows(Cluster cluster, Map<String, Fault> faults) throws Exception {
    var random = Seed.random("follower-read");
    window(cluster, "calm", TRIES / 2, random);
    for (var each : faults.entrySet()) {
      var nemesis = RecurringFault.start(cluster, BETWEEN, each.getValue());
      try (nemesis) {
        window(cluster, each.getKey(), TRIES / 2 / faults.size(), random);
        Await.until(
            each.getKey() + " struck", Cluster.SOON, () -> nemesis.strikes() > 0, () -> "never");
      }
    }
  }

  private void window(Cluster cluster, String name, int tries, SplittableRandom random)
      throws InterruptedException {
    var tally = new Tally();
    var threads = new Thread[THREADS];
    for (var i = 0; i < THREADS; i++) {
      var own = random.split();
      var key = "fresh/" + name + "/" + i;
      threads[i] =
          Thread.ofPlatform().start(() -> tryReads(cluster, key, tries / THREADS, own, tally));
    }
    for (var thread : threads) {
      thread.join();
    }
    Report.line(
        "%s: %d reads on followers, %d answered, %d missed",
        name, tally.tried().get(), tally.answered().get(), tally.missed().get());
    assertEquals(0, tally.missed().get(), "stale linearizable reads: " + name);
    assertTrue(
        tally.answered().get() >= ENOUGH * tries,
        () -> "too few answers to show anything: " + name + " " + tally);
  }

  private void tryReads(
      Cluster cluster, String key, int tries, SplittableRandom random, Tally tally) {
    for (var number = 1; number <= tries; number++) {
      var value = Integer.toString(number);
      try {
        var leader = cluster.client().kv().put(key, value).write().node();
        tally.tried().incrementAndGet();
        var seen =
            anotherThan(leader, cluster, random).direct().get(key, Consistency.LINEARIZABLE, CALL);
        tally.answered().incrementAndGet();
        if (!seen.value().orElse("").equals(value)) {
          tally.missed().incrementAndGet();
          Report.line("MISSED: %s is %s, not %s; %s", key, seen.value(), value, seen.evidence());
        }
      } catch (QuorateException | StatusRuntimeException refused) {
        // Refusing is always allowed; the window must only not be empty.
      }
    }
  }

  private static ClusterNode anotherThan(String leader, Cluster cluster, SplittableRandom random) {
    var others = cluster.nodes().stream().filter(node -> !node.name().equals(leader)).toList();
    return others.get(random.nextInt(others.size()));
  }
}
