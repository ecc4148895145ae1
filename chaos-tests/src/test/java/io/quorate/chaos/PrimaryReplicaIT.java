package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.planted.Bug;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.DataLoss;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests which acknowledgments a write waits for in each replication mode, and what happens to
 * writes while the replicas are unavailable.
 */
class PrimaryReplicaIT {
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  /**
   * The client timeout for a write that the test sends just after the replicas become unavailable.
   * The primary still appends such a write to its log, because it keeps accepting writes for one
   * minimum election timeout after losing its replicas.
   */
  private static final Duration PENDING_WRITE_TIMEOUT = Duration.ofSeconds(3);

  /** Delays all messages between the primary and its replicas until the network is healed. */
  private static void holdReplication(Cluster cluster) {
    for (var replica : List.of("n2", "n3")) {
      cluster.network().link("n1", replica).hold();
      cluster.network().link(replica, "n1").hold();
    }
  }

  private static boolean isVisible(Kv kv, String key) {
    return List.of(Consistency.LINEARIZABLE, Consistency.SESSION, Consistency.EVENTUAL).stream()
        .anyMatch(level -> {
          try {
            return kv.withTimeout(SHORT_TIMEOUT).withConsistency(level).get(key).found();
          } catch (QuorateException e) {
            return false;
          }
        });
  }

  /**
   * Returns whether the primary rejects a put without appending it to the log, and names the
   * unavailable replicas in the error.
   */
  private static boolean isWriteRejected(Kv kv) {
    var failure =
        assertThrows(
            QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).put("refused", "yes"));
    return failure.outcome() == Outcome.NOT_APPLIED && failure.toString().contains("n2, n3");
  }

  private static void assertReadOnly(ClusterNode replica, String primary) {
    try (var client =
        QuorateClient.builder()
            .endpoints(replica.address())
            .discover(false)
            .timeout(SHORT_TIMEOUT)
            .build()) {
      Supplier<String> rejection =
          () ->
              assertThrows(QuorateException.class, () -> client.kv().put("at a replica", "no"))
                  .toString();
      Await.until(
          "the replica names its primary",
          Cluster.TIMEOUT,
          () -> rejection.get().contains("send them to the primary at " + primary),
          rejection);
    }
  }

  @Test
  void semiSyncHidesAWriteUntilOneReplicaHasIt() throws Exception {
    Cluster.named("semi-sync")
        .inProcess()
        .primary("semi-sync")
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(cluster -> {
          // A replica lacks the pending write, so only reads from the primary can expose it.
          var primary = cluster.node(1).clientBuilder().discover(false).build();
          cluster.onClose(primary::close);
          var kv = primary.kv();
          assertTrue(kv.put("held", "yes").write().acknowledgedBy().size() >= 2);
          assertReadOnly(cluster.node(2), cluster.node(1).address());

          holdReplication(cluster);
          var unknown =
              assertThrows(
                  QuorateException.class,
                  () -> kv.withTimeout(PENDING_WRITE_TIMEOUT).put("waits", "yes"));
          assertEquals(Outcome.UNKNOWN, unknown.outcome(), unknown::toString);
          assertTrue(!isVisible(kv, "waits"));
          Await.until(
              "writes are rejected while no replica is available",
              Cluster.TIMEOUT,
              () -> isWriteRejected(kv),
              cluster::describe);
          Await.until(
              "the acknowledged write is readable",
              Cluster.TIMEOUT,
              () -> isVisible(kv, "held"),
              cluster::describe);

          // The write is only in the primary's log. Even after the primary restarts, the write
          // must not be committed until a replica has stored it.
          cluster.node(1).kill();
          cluster.node(1).start();
          Await.until(
              "the primary has restarted",
              Cluster.TIMEOUT,
              () -> isWriteRejected(kv),
              cluster::describe);
          assertTrue(!kv.withConsistency(Consistency.EVENTUAL).get("waits").found());
          assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT_TIMEOUT).get("held"));

          cluster.network().heal();
          Await.until(
              "the pending write is visible",
              Cluster.TIMEOUT,
              () -> isVisible(kv, "waits"),
              cluster::describe);
          kv.put("goes", "on");
          cluster.awaitAllServing();
        });
  }

  /** A replica that restarts with an empty disk is a new member and must replace the old one. */
  @Test
  @Tag(Tier.PRIMARY)
  void replacesAWipedReplicaThatTheWriteQuorumNeeds() throws Exception {
    Cluster.named("wiped-replica")
        .nodes(2)
        .primary("semi-sync")
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(cluster -> {
          var kv = cluster.client().kv();
          kv.put("before", "yes");
          cluster.node(2).kill();
          assertThrows(
              QuorateException.class,
              () -> kv.withTimeout(PENDING_WRITE_TIMEOUT).put("waits", "yes"));
          cluster.node(1).kill();
          cluster.node(1).start();
          cluster.node(2).wipe();
          cluster.node(2).start();
          // The restarted primary must not accept writes yet. As far as the primary knows, the
          // wiped replica could have been promoted before losing its disk.
          cluster.node(1).awaitLogged("is waiting for replicas to confirm", Cluster.TIMEOUT);
          cluster
              .client()
              .replication()
              .withTimeout(Cluster.TIMEOUT)
              .promote("n1", DataLoss.ACCEPT);
          cluster.awaitWritable(Cluster.TIMEOUT);
          cluster.awaitAllServing();
          Await.until(
              "both writes are readable",
              Cluster.TIMEOUT,
              () -> isVisible(kv, "before") && isVisible(kv, "waits"),
              cluster::describe);
        });
  }

  @Test
  void asyncDoesNotWaitForReplicas() throws Exception {
    Cluster.named("async")
        .inProcess()
        .primary("async")
        .run(cluster -> {
          holdReplication(cluster);
          var put = cluster.client().kv().put("alone", "yes");
          assertEquals(List.of("n1"), put.write().acknowledgedBy());
          cluster.network().heal();
          cluster.awaitAllServing();
          assertEquals(List.of(), findConflictingObservations(cluster));
        });
  }

  @Test
  @Tag(Tier.PRIMARY)
  void detectsWritesObservedInOppositeOrders() throws Exception {
    Cluster.named("torn-reads")
        .primary("async")
        .program(InjectedBugs.server(Bug.TORN_READS))
        .run(cluster -> assertNotEquals(List.of(), findConflictingObservations(cluster)));
  }

  /** The values of the two writers' keys, as returned by a single read. */
  private record Observation(long first, long second) {}

  /**
   * Runs two independent writers while reading from every node, and returns the pairs of reads that
   * observed the writes in opposite orders. A correct cluster produces none.
   */
  private static List<List<Observation>> findConflictingObservations(Cluster cluster)
      throws Exception {
    var keys = List.of(Bytes.utf8("first"), Bytes.utf8("second"));
    for (var key : keys) {
      cluster.client().kv().put(key, Bytes.utf8("0"));
    }
    var seen = ConcurrentHashMap.<Observation>newKeySet();
    var writers = new ArrayList<Thread>();
    for (var key : keys) {
      writers.add(
          Thread.ofVirtual()
              .start(() ->
                  LongStream.rangeClosed(1, 300)
                      .forEach(i -> cluster.client().kv().put(key, Bytes.utf8(Long.toString(i))))));
    }
    var readers = new ArrayList<Thread>();
    for (var node : cluster.nodes()) {
      readers.add(
          Thread.ofVirtual()
              .start(() -> {
                try (var client =
                    QuorateClient.builder().endpoints(node.address()).discover(false).build()) {
                  var kv = client.kv().withConsistency(Consistency.EVENTUAL);
                  while (writers.stream().anyMatch(Thread::isAlive)) {
                    var found = kv.multiGet(keys).kvs().stream().map(Optional::orElseThrow);
                    var values = found.map(pair -> Long.parseLong(pair.valueString())).toList();
                    seen.add(new Observation(values.getFirst(), values.getLast()));
                  }
                }
              }));
    }
    for (var reader : readers) {
      reader.join();
    }
    assertTrue(seen.size() > 10, seen::toString);
    return seen.stream()
        .flatMap(one ->
            seen.stream()
                .filter(other -> one.first() < other.first() && one.second() > other.second())
                .map(other -> List.of(one, other)))
        .toList();
  }

  @Test
  void syncRejectsWritesUntilItsQuorumHasJoined() throws Exception {
    var cluster =
        Cluster.named("sync")
            .inProcess()
            .primary("sync")
            .set("replication.sync_quorum", "2")
            .build();
    try (cluster) {
      cluster.node(1).start();
      cluster.node(2).start();
      var kv = cluster.client().kv().withTimeout(SHORT_TIMEOUT);
      Await.until(
          "the error reports how many members are missing",
          Cluster.TIMEOUT,
          () ->
              assertThrows(QuorateException.class, () -> kv.put("early", "yes"))
                  .toString()
                  .contains("only 1 have joined: start 1 more"),
          cluster::describe);
      cluster.node(3).start();
      cluster.awaitWritable(Cluster.TIMEOUT);
      assertEquals(
          List.of("n1", "n2", "n3"),
          cluster.client().kv().put("late", "yes").write().acknowledgedBy());
    }
  }
}
