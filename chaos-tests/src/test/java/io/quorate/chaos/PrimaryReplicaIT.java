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
import org.junit.jupiter.api.Test;

/** What a write waits for in each mode, and what becomes of it while the replicas are away. */
class PrimaryReplicaIT {
  private static final Duration SHORT = Duration.ofSeconds(1);

  /**
   * For a write that must reach the primary's log although no replica responds. The primary accepts
   * such writes for one minimum election timeout.
   */
  private static final Duration LOGGED = Duration.ofSeconds(3);

  private static void pauseReplicas(Cluster cluster) {
    List.of(2, 3).forEach(number -> cluster.node(number).pause());
  }

  private static void resumeReplicas(Cluster cluster) {
    List.of(2, 3).forEach(number -> cluster.node(number).resume());
  }

  private static boolean isSeen(Kv kv, String key) {
    return List.of(Consistency.LINEARIZABLE, Consistency.SESSION, Consistency.EVENTUAL).stream()
        .anyMatch(
            level -> {
              try {
                return kv.withTimeout(SHORT).withConsistency(level).get(key).found();
              } catch (QuorateException nobodyConfirmsThePrimary) {
                return false;
              }
            });
  }

  /** Before it is logged, and with the names of those who are missing. */
  private static boolean isRefused(Kv kv) {
    var failure =
        assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT).put("refused", "yes"));
    return failure.outcome() == Outcome.NOT_APPLIED && failure.toString().contains("n2, n3");
  }

  private static void assertReadOnly(ClusterNode replica, String primary) {
    try (var client =
        QuorateClient.builder()
            .endpoints(replica.address())
            .discover(false)
            .timeout(SHORT)
            .build()) {
      Supplier<String> refusal =
          () ->
              assertThrows(QuorateException.class, () -> client.kv().put("at a replica", "no"))
                  .toString();
      Await.until(
          "the replica names its primary",
          Cluster.SOON,
          () -> refusal.get().contains("its primary does: " + primary),
          refusal);
    }
  }

  @Test
  void semiSyncWaitsForOneReplicaAndShowsNothingBefore() throws Exception {
    Cluster.named("semi-sync")
        .primary("semi-sync")
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(
            cluster -> {
              var kv = cluster.client().kv();
              assertTrue(kv.put("held", "yes").write().acknowledgedBy().size() >= 2);
              assertReadOnly(cluster.node(2), cluster.node(1).address());

              pauseReplicas(cluster);
              var unknown =
                  assertThrows(
                      QuorateException.class, () -> kv.withTimeout(LOGGED).put("waits", "yes"));
              assertEquals(Outcome.UNKNOWN, unknown.outcome(), unknown::toString);
              assertTrue(!isSeen(kv, "waits"));
              Await.until(
                  "a write is refused that nobody could hold",
                  Cluster.SOON,
                  () -> isRefused(kv),
                  cluster::describe);
              Await.until(
                  "held is readable", Cluster.SOON, () -> isSeen(kv, "held"), cluster::describe);

              // Its log alone has the write, and it still waits for a replica.
              cluster.node(1).kill();
              cluster.node(1).start();
              Await.until(
                  "the primary is back", Cluster.SOON, () -> isRefused(kv), cluster::describe);
              assertTrue(!kv.withConsistency(Consistency.EVENTUAL).get("waits").found());
              assertThrows(QuorateException.class, () -> kv.withTimeout(SHORT).get("held"));

              resumeReplicas(cluster);
              Await.until(
                  "what waited is there",
                  Cluster.SOON,
                  () -> isSeen(kv, "waits"),
                  cluster::describe);
              kv.put("goes", "on");
              cluster.awaitAllServing();
            });
  }

  /** Its disk is gone: what comes back in its place is another member. */
  @Test
  void aWipedReplicaThatTheRuleNeedsIsReplaced() throws Exception {
    Cluster.named("wiped-replica")
        .nodes(2)
        .primary("semi-sync")
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(
            cluster -> {
              var kv = cluster.client().kv();
              kv.put("before", "yes");
              cluster.node(2).kill();
              assertThrows(
                  QuorateException.class, () -> kv.withTimeout(LOGGED).put("waits", "yes"));
              cluster.node(1).kill();
              cluster.node(1).start();
              cluster.node(2).wipe();
              cluster.node(2).start();
              // The replica may have been promoted before it lost its disk.
              cluster.node(1).awaitLogged("is waiting for replicas to confirm", Cluster.SOON);
              cluster.client().replication().withTimeout(Cluster.SOON).promote("n1", true);
              cluster.awaitWritable(Cluster.SOON);
              cluster.awaitAllServing();
              Await.until(
                  "both writes are readable",
                  Cluster.SOON,
                  () -> isSeen(kv, "before") && isSeen(kv, "waits"),
                  cluster::describe);
            });
  }

  @Test
  void asyncWaitsForNobody() throws Exception {
    Cluster.named("async")
        .primary("async")
        .run(
            cluster -> {
              pauseReplicas(cluster);
              var put = cluster.client().kv().put("alone", "yes");
              assertEquals(List.of("n1"), put.write().acknowledgedBy());
              resumeReplicas(cluster);
              cluster.awaitAllServing();
              assertEquals(List.of(), seenInOppositeOrders(cluster));
            });
  }

  @Test
  void writesThatNodesShowInOppositeOrdersAreCaught() throws Exception {
    Cluster.named("torn-reads")
        .primary("async")
        .program(InjectedBugs.server(Bug.TORN_READS))
        .run(cluster -> assertNotEquals(List.of(), seenInOppositeOrders(cluster)));
  }

  /** The last write to each of two keys, as one read has shown them. */
  private record Seen(long first, long second) {}

  /**
   * Two write, and neither knows of the other: no two nodes may show what they wrote in opposite
   * orders.
   */
  private static List<List<Seen>> seenInOppositeOrders(Cluster cluster) throws Exception {
    var keys = List.of(Bytes.utf8("first"), Bytes.utf8("second"));
    for (var key : keys) {
      cluster.client().kv().put(key, Bytes.utf8("0"));
    }
    var seen = ConcurrentHashMap.<Seen>newKeySet();
    var writers = new ArrayList<Thread>();
    for (var key : keys) {
      writers.add(
          Thread.ofVirtual()
              .start(
                  () ->
                      LongStream.rangeClosed(1, 300)
                          .forEach(
                              i -> cluster.client().kv().put(key, Bytes.utf8(Long.toString(i))))));
    }
    var readers = new ArrayList<Thread>();
    for (var node : cluster.nodes()) {
      readers.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    try (var client =
                        QuorateClient.builder().endpoints(node.address()).discover(false).build()) {
                      var kv = client.kv().withConsistency(Consistency.EVENTUAL);
                      while (writers.stream().anyMatch(Thread::isAlive)) {
                        var found = kv.multiGet(keys).kvs().stream().map(Optional::orElseThrow);
                        var values = found.map(each -> Long.parseLong(each.valueString())).toList();
                        seen.add(new Seen(values.getFirst(), values.getLast()));
                      }
                    }
                  }));
    }
    for (var reader : readers) {
      reader.join();
    }
    assertTrue(seen.size() > 10, seen::toString);
    return seen.stream()
        .flatMap(
            one ->
                seen.stream()
                    .filter(other -> one.first() < other.first() && one.second() > other.second())
                    .map(other -> List.of(one, other)))
        .toList();
  }

  @Test
  void syncTakesNoWriteBeforeItsQuorumHasJoined() throws Exception {
    var cluster = Cluster.named("sync").primary("sync").set("replication.sync_quorum", "2").build();
    try (cluster) {
      cluster.node(1).start();
      cluster.node(2).start();
      var kv = cluster.client().kv().withTimeout(SHORT);
      Await.until(
          "it is told who is missing",
          Cluster.SOON,
          () ->
              assertThrows(QuorateException.class, () -> kv.put("early", "yes"))
                  .toString()
                  .contains("only 1 have joined: start 1 more"),
          cluster::describe);
      cluster.node(3).start();
      cluster.awaitWritable(Cluster.SOON);
      assertEquals(
          List.of("n1", "n2", "n3"),
          cluster.client().kv().put("late", "yes").write().acknowledgedBy());
    }
  }
}
