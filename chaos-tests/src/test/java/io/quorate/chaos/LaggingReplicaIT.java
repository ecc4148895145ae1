package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReadPreference;
import io.quorate.client.ReplicaState;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Limits a replica's bandwidth and then partitions the replica. Checks the replica's status as
 * reported by the leader and by the replica itself, and whether clients still route reads to the
 * replica.
 */
@Tag(Tier.CONSENSUS)
class LaggingReplicaIT {
  private static final int SLOW_KILOBITS = 1_000;
  private static final int READS = 20;

  /** A large value, so that writes far exceed the bandwidth of the throttled link. */
  private static final byte[] VALUE = new byte[100_000];

  @Test
  void lagIsReportedByBothNodesAndReadsResumeAfterCatchUp() throws Exception {
    Privileged.require("a slow replica", FaultInjectionPrivileges.missingForNetworks());
    Arrays.fill(VALUE, (byte) 7);
    try (var network = VirtualNetwork.create()) {
      Cluster.named("lagging-replica")
          .set("replication.max_lag", "4s")
          .set("replication.replica_timeout", "6s")
          .site(network)
          .run(cluster -> throttleThenPartition(cluster, network));
    }
  }

  private static void throttleThenPartition(Cluster cluster, VirtualNetwork network) {
    var replica = cluster.followers().getFirst();
    var reads =
        cluster
            .client()
            .kv()
            .withReadPreference(ReadPreference.SECONDARY_PREFERRED)
            .withConsistency(Consistency.EVENTUAL);
    awaitBoth(cluster, replica, "connected", hasState(ReplicaState.CONNECTED, true), () -> {});

    network.limitInbound(replica, SLOW_KILOBITS);
    Runnable write = () -> cluster.client().kv().put("large", VALUE);
    awaitBoth(
        cluster,
        replica,
        "lagging but still serving reads",
        hasState(ReplicaState.LAGGING, true),
        write);
    var late =
        awaitBoth(
            cluster,
            replica,
            "lagging too far to serve reads",
            hasState(ReplicaState.LAGGING, false),
            write);
    TestLog.line(
        "removed from read rotation with a lag of %s; estimated catch-up time %s",
        late.progress().lag(), late.progress().catchUp().map(String::valueOf).orElse("unknown"));
    awaitReaders(reads, replica, false);
    network.removeInboundLimit(replica);
    awaitBoth(
        cluster, replica, "connected again", hasState(ReplicaState.CONNECTED, true), () -> {});
    awaitReaders(reads, replica, true);

    network.isolate(replica, cluster.nodes());
    var startNanos = System.nanoTime();
    awaitBoth(
        cluster, replica, "disconnected", hasState(ReplicaState.DISCONNECTED, false), () -> {});
    TestLog.line("disconnected after %d ms", (System.nanoTime() - startNanos) / 1_000_000);
    awaitReaders(reads, replica, false);
    network.heal();
    awaitBoth(
        cluster,
        replica,
        "connected after the partition",
        hasState(ReplicaState.CONNECTED, true),
        () -> {});
    awaitReaders(reads, replica, true);
  }

  private static Predicate<NodeStatus> hasState(ReplicaState state, boolean servesReads) {
    return status ->
        status.progress().state() == state && status.progress().servesReads() == servesReads;
  }

  /**
   * Waits until both the leader and the replica itself report the expected status for the replica,
   * and returns the status that the replica reports.
   */
  private static NodeStatus awaitBoth(
      Cluster cluster,
      ClusterNode replica,
      String description,
      Predicate<NodeStatus> expected,
      Runnable beforeEachPoll) {
    Await.until(
        description + ", according to the leader",
        Cluster.TIMEOUT,
        () -> {
          beforeEachPoll.run();
          return expected.test(statusFromLeader(cluster, replica));
        },
        () -> statusFromLeader(cluster, replica).toString());
    Await.until(
        description + ", according to the replica",
        Cluster.TIMEOUT,
        () -> {
          beforeEachPoll.run();
          return expected.test(localStatus(cluster, replica));
        },
        () -> localStatus(cluster, replica).toString());
    return localStatus(cluster, replica);
  }

  private static NodeStatus statusFromLeader(Cluster cluster, ClusterNode replica) {
    return cluster.client().admin().status().nodes().stream()
        .filter(node -> node.name().equals(replica.name()))
        .findFirst()
        .orElseThrow();
  }

  private static NodeStatus localStatus(Cluster cluster, ClusterNode replica) {
    return cluster.client().admin().localStatus(replica.address());
  }

  private static void awaitReaders(Kv reads, ClusterNode replica, boolean servesReads) {
    Await.until(
        replica + (servesReads ? " receives reads again" : " no longer receives reads"),
        Cluster.TIMEOUT,
        () -> readers(reads).contains(replica.name()) == servesReads,
        () -> readers(reads).toString());
    if (!servesReads) {
      assertFalse(readers(reads).contains(replica.name()));
    }
  }

  private static Set<String> readers(Kv reads) {
    var readers = new HashSet<String>();
    IntStream.range(0, READS).forEach(_ -> readers.add(reads.get("large").header().node()));
    return readers;
  }
}
