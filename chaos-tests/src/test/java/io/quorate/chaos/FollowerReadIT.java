package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.RecurringFault;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Consistency;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a linearizable read on a follower sees every write that the leader has acknowledged,
 * even during faults.
 */
@Tag(Tier.SERIAL)
class FollowerReadIT {
  private static final int ATTEMPTS = TestScale.of(600, 10_000);
  private static final int THREADS = 4;
  private static final double MIN_SUCCESS_RATIO = 0.3;
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofMillis(400);
  private static final Duration FAULT_INTERVAL = Duration.ofMillis(700);

  /**
   * Counts the reads attempted after an acknowledged write, those that succeeded, and those that
   * returned a stale value.
   */
  private record Tally(AtomicInteger tried, AtomicInteger succeeded, AtomicInteger stale) {
    Tally() {
      this(new AtomicInteger(), new AtomicInteger(), new AtomicInteger());
    }
  }

  @Test
  void missesNoAcknowledgedWrite() throws Exception {
    Privileged.require("reads over a lossy network", FaultInjectionPrivileges.missingForNetworks());
    try (var network = VirtualNetwork.create()) {
      var faults = faults();
      faults.put("a lossy network", lossy(network));
      Cluster.named("follower-read")
          .preset("lan")
          // Fixed timeouts, so that a short pause causes a failover.
          .set("raft.election_timeout_limit", "300ms")
          .site(network)
          .run(cluster -> readInWindows(cluster, faults));
    }
  }

  @Test
  @Tag(Tier.CONSENSUS)
  void missesNoAcknowledgedWriteWithAdaptedTimeouts() throws Exception {
    // The short pause keeps the timeouts at their limit, and the long one outlasts them.
    Fault pauses =
        cluster -> {
          Fault.pausedLeader(PAUSE).injectAndHeal(cluster);
          Fault.pausedLeader(Duration.ofMillis(4500)).injectAndHeal(cluster);
        };
    Cluster.named("follower-read-adapted")
        .preset("lan")
        .run(cluster -> readInWindows(cluster, Map.of("paused leaders", pauses)));
  }

  private static Map<String, Fault> faults() {
    var faults = new LinkedHashMap<String, Fault>();
    faults.put("step-downs", Fault.stepDown());
    faults.put("paused leaders", Fault.pausedLeader(PAUSE));
    return faults;
  }

  private static Fault lossy(VirtualNetwork network) {
    return cluster -> {
      network.dropPackets(cluster.leader(), 30);
      Thread.sleep(PAUSE);
      network.heal();
    };
  }

  private void readInWindows(Cluster cluster, Map<String, Fault> faults) throws Exception {
    var random = TestSeed.random("follower-read");
    window(cluster, "calm", ATTEMPTS / 2, () -> true, random);
    for (var fault : faults.entrySet()) {
      var nemesis = RecurringFault.start(cluster, FAULT_INTERVAL, fault.getValue());
      try (nemesis) {
        var tries = ATTEMPTS / 2 / faults.size();
        window(cluster, fault.getKey(), tries, () -> nemesis.injections() > 0, random);
      }
    }
  }

  /** Reads until {@code healed} is true, and then makes {@code tries} further attempts. */
  private void window(
      Cluster cluster, String name, int tries, BooleanSupplier healed, SplittableRandom random)
      throws InterruptedException {
    var tally = new Tally();
    var threads = new Thread[THREADS];
    for (var i = 0; i < THREADS; i++) {
      var threadRandom = random.split();
      var key = "fresh/" + name + "/" + i;
      threads[i] =
          Thread.ofPlatform()
              .start(() -> tryReads(cluster, key, tries / THREADS, healed, threadRandom, tally));
    }
    for (var thread : threads) {
      thread.join();
    }
    TestLog.line(
        "%s: %d reads on followers, %d succeeded, %d stale",
        name, tally.tried().get(), tally.succeeded().get(), tally.stale().get());
    assertEquals(0, tally.stale().get(), "stale linearizable reads: " + name);
    assertTrue(
        tally.succeeded().get() >= MIN_SUCCESS_RATIO * Math.max(tries, tally.tried().get()),
        () -> "inconclusive, too few reads succeeded: " + name + " " + tally);
  }

  private void tryReads(
      Cluster cluster,
      String key,
      int tries,
      BooleanSupplier healed,
      SplittableRandom random,
      Tally tally) {
    var remaining = tries;
    for (var number = 1; remaining > 0; number++) {
      if (healed.getAsBoolean()) remaining--;
      var value = Integer.toString(number);
      try {
        var leader = cluster.client().kv().put(key, value).write().node();
        tally.tried().incrementAndGet();
        var seen =
            randomNodeOtherThan(leader, cluster, random)
                .direct()
                .get(key, Consistency.LINEARIZABLE, CALL_TIMEOUT);
        tally.succeeded().incrementAndGet();
        if (!seen.value().orElse("").equals(value)) {
          tally.stale().incrementAndGet();
          TestLog.line(
              "STALE READ: %s is %s, expected %s; %s", key, seen.value(), value, seen.header());
        }
      } catch (QuorateException | StatusRuntimeException e) {
        // Tolerate a failed read. The test checks separately that enough reads succeed.
      }
    }
  }

  private static ClusterNode randomNodeOtherThan(
      String leader, Cluster cluster, SplittableRandom random) {
    var others = cluster.nodes().stream().filter(node -> !node.name().equals(leader)).toList();
    return others.get(random.nextInt(others.size()));
  }
}
