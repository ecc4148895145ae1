package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Network;
import io.quorate.chaos.fault.Privileges;
import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus;
import io.quorate.client.ReadPreference;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A replica to which little gets through, and then nothing: what it is called, on the leader and by
 * itself, and who is given reads.
 */
@Tag(Tier.CONSENSUS)
class LaggingReplicaIT {
  private static final int SLOW_KILOBITS = 1_000;
  private static final int READS = 20;

  /** Far more than gets through in a second. */
  private static final byte[] VALUE = new byte[100_000];

  @Test
  void isSeenOnBothNodesAndReadAgainOnceItHasCaughtUp() throws Exception {
    Privileged.require("a slow replica", Privileges.missingForNetworks());
    Arrays.fill(VALUE, (byte) 7);
    try (var network = Network.create()) {
      Cluster.named("lagging-replica")
          .set("replication.max_lag", "4s")
          .set("replication.replica_timeout", "6s")
          .site(network)
          .run(cluster -> slowThenSilent(cluster, network));
    }
  }

  private static void slowThenSilent(Cluster cluster, Network network) {
    var replica = cluster.followers().getFirst();
    var reads =
        cluster
            .client()
            .kv()
            .withPreference(ReadPreference.SECONDARY_PREFERRED)
            .withConsistency(Consistency.EVENTUAL);
    awaitBoth(cluster, replica, "connected", is("connected", true), () -> {});

    network.slowTo(replica, SLOW_KILOBITS);
    Runnable write = () -> cluster.client().kv().put("large", VALUE);
    awaitBoth(cluster, replica, "lagging, and still read", is("lagging", true), write);
    var late = awaitBoth(cluster, replica, "too late to be read", is("lagging", false), write);
    Report.line(
        "out of the rotation %d ms, %d operations, %s bytes behind; catches up in %d ms",
        late.lagMs(), late.lagOperations(), late.lagBytes(), late.catchUpMs());
    awaitReaders(reads, replica, false);
    network.unslowTo(replica);
    awaitBoth(cluster, replica, "connected again", is("connected", true), () -> {});
    awaitReaders(reads, replica, true);

    network.isolate(replica, cluster.nodes());
    var begun = System.nanoTime();
    awaitBoth(cluster, replica, "disconnected", is("disconnected", false), () -> {});
    Report.line("disconnected after %d ms", (System.nanoTime() - begun) / 1_000_000);
    awaitReaders(reads, replica, false);
    network.heal();
    awaitBoth(cluster, replica, "connected after the cut", is("connected", true), () -> {});
    awaitReaders(reads, replica, true);
  }

  private static Predicate<NodeStatus> is(String state, boolean read) {
    return status -> status.replicaState().equals(state) && status.servesReads() == read;
  }

  /** Answers what the replica says of itself then. */
  private static NodeStatus awaitBoth(
      Cluster cluster,
      ClusterNode replica,
      String what,
      Predicate<NodeStatus> expected,
      Runnable meanwhile) {
    Await.until(
        what + ", as the leader says",
        Cluster.SOON,
        () -> {
          meanwhile.run();
          return expected.test(byLeader(cluster, replica));
        },
        () -> byLeader(cluster, replica).toString());
    Await.until(
        what + ", as it says itself",
        Cluster.SOON,
        () -> {
          meanwhile.run();
          return expected.test(byItself(cluster, replica));
        },
        () -> byItself(cluster, replica).toString());
    return byItself(cluster, replica);
  }

  private static NodeStatus byLeader(Cluster cluster, ClusterNode replica) {
    return cluster.client().admin().status().nodes().stream()
        .filter(node -> node.id().equals(replica.name()))
        .findFirst()
        .orElseThrow();
  }

  private static NodeStatus byItself(Cluster cluster, ClusterNode replica) {
    return cluster.client().admin().localStatus(replica.address());
  }

  private static void awaitReaders(Kv reads, ClusterNode replica, boolean read) {
    Await.until(
        replica + (read ? " is read again" : " is read no more"),
        Cluster.SOON,
        () -> readers(reads).contains(replica.name()) == read,
        () -> readers(reads).toString());
    if (!read) {
      assertFalse(readers(reads).contains(replica.name()));
    }
  }

  private static Set<String> readers(Kv reads) {
    var readers = new HashSet<String>();
    IntStream.range(0, READS).forEach(_ -> readers.add(reads.get("large").evidence().node()));
    return readers;
  }
}
