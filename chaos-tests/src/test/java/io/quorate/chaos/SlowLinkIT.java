package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.VirtualNetwork;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits the followers' bandwidth, and counts the bytes that the leader sends to them. */
@Tag(Tier.CONSENSUS)
class SlowLinkIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Test
  void aBacklogIsSentOnce() throws Exception {
    run((cluster, network) -> {
      var follower = cluster.followers().getFirst();
      cluster.stop(follower.name());
      write(cluster, 160, new byte[100_000], 1);
      network.limitInbound(follower, 10_000);
      long syncs = follower.log().count("partial sync:");
      assertSentOnce(cluster, network, 16, follower::start);
      assertEquals(syncs + 1, follower.log().count("partial sync:"));
    });
  }

  @Test
  void saturatedLinksCauseNoElection() throws Exception {
    run((cluster, network) -> {
      cluster.followers().forEach(follower -> network.limitInbound(follower, 50_000));
      // A new process starts with extended election timeouts.
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() ->
              cluster.status().values().stream()
                  .map(status -> status.raft().electionTimeout().orElseThrow())
                  .allMatch(timeout -> timeout.min().toMillis() <= 200));
      assertSentOnce(cluster, network, 2 * 100, () -> write(cluster, 100, new byte[1_000_000], 4));
    });
  }

  private static void run(BiConsumer<Cluster, VirtualNetwork> body) throws Exception {
    Privileged.require("a slow link", FaultInjectionPrivileges.missingForNetworks());
    try (var network = VirtualNetwork.create()) {
      Cluster.named("slow-link")
          .preset("lan")
          .site(network)
          .run(cluster -> body.accept(cluster, network));
    }
  }

  private static void write(Cluster cluster, int count, byte[] value, int threads) {
    var kv = cluster.client().kv().withTimeout(TIMEOUT);
    try (var pool = Executors.newFixedThreadPool(threads)) {
      Stream.generate(() -> CompletableFuture.runAsync(() -> kv.put("key", value), pool))
          .limit(count)
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  /** Runs an action for which the leader must send the given data, and stay the leader. */
  private static void assertSentOnce(
      Cluster cluster, VirtualNetwork network, int dataMegabytes, Runnable action) {
    var leader = cluster.leader();
    long term = cluster.status(leader).raft().term();
    double before = bytesSent(leader);
    long retransmitted = network.retransmittedSegments(leader);
    action.run();
    awaitCaughtUp(cluster, leader);
    cluster.client().kv().put("key", "arrives after any copies that are still in flight");
    awaitCaughtUp(cluster, leader);
    double megabytes = (bytesSent(leader) - before) / 1e6;
    TestLog.line(
        "the leader sent %.1f MB for %d MB, and TCP retransmitted %d segments",
        megabytes, dataMegabytes, network.retransmittedSegments(leader) - retransmitted);
    assertEquals(term, cluster.status(leader).raft().term(), "term");
    assertTrue(megabytes >= dataMegabytes && megabytes <= 1.2 * dataMegabytes, megabytes + " MB");
  }

  private static double bytesSent(ClusterNode node) {
    return assertDoesNotThrow(() -> node.httpGet("/metrics"))
        .lines()
        .filter(line -> line.startsWith("quorate_replication_sent_bytes_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static void awaitCaughtUp(Cluster cluster, ClusterNode leader) {
    long index = cluster.status(leader).raft().commitIndex();
    for (var node : cluster.nodes()) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(200))
          .until(() -> cluster.status(node).raft().appliedIndex() >= index);
    }
  }
}
