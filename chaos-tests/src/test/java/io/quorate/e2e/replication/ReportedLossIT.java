package io.quorate.e2e.replication;

import static io.quorate.e2e.replication.Replicas.awaitInSync;
import static io.quorate.e2e.replication.Replicas.seal;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.DataLoss;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplayStatus;
import io.quorate.client.Rollback;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Repeatedly stops the primary under load while it has writes that the next primary lacks. Each
 * promotion reports the lost writes, and the former primary saves them in a rollback file. The test
 * compares both with the acknowledgments that the writers received.
 *
 * <p>To stop replication to a replica, the test seals the replica, which makes it stop accepting
 * entries from the primary. Replicas are left in the same state if the node that coordinates a
 * promotion crashes.
 */
@Timeout(3600)
class ReportedLossIT {
  /** The number of forced promotions, split evenly between async and semi-sync mode. */
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 2);

  private static final long SEED = TestSeed.value();
  private static final int WRITERS = 4;
  private static final Pattern LOST_ENTRY_COUNT =
      Pattern.compile("writes in (at least )?(\\d+) log entr");
  private static final ObjectMapper JSON = new ObjectMapper();

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Random random = new Random(SEED);
  private String primary = "n1";

  /**
   * A put or delete issued by the test. Each key is put at most once and deleted at most once, and
   * a promotion always occurs between the put and the delete.
   */
  private record Write(String operation, String key) {
    boolean isReflectedIn(Set<String> keys) {
      return keys.contains(key) == operation.equals("put");
    }
  }

  @Test
  void reportsLostWritesAfterAnAsyncPrimaryFails() throws IOException {
    run("async", ROUNDS - ROUNDS / 2);
  }

  /**
   * Stops a semi-sync primary and its only up-to-date replica, and checks that promoting another
   * replica reports the lost writes. In every third round, the up-to-date replica keeps running, so
   * the promotion does not need to be forced.
   */
  @Test
  void reportsLostWritesAfterASemiSyncPrimaryAndItsInSyncReplicaFail() throws IOException {
    run("semi-sync", ROUNDS / 2);
  }

  private void run(String mode, int rounds) throws IOException {
    System.out.println("-Dquorate.seed=" + SEED);
    var cluster = clusters.start(Cluster.named("forced-promotion").inProcess().primary(mode));
    awaitInSync(cluster, primary);
    for (int round = 1, forced = 0; forced < rounds; round++) {
      var startNanos = System.nanoTime();
      var replicas = new ArrayList<>(List.of("n1", "n2", "n3"));
      replicas.remove(primary);
      Collections.shuffle(replicas, random);
      var async = mode.equals("async");
      var bothReplicasStayUp = async ? random.nextBoolean() : round % 3 == 1;
      var stoppedNodes =
          bothReplicasStayUp ? new String[] {primary} : new String[] {replicas.getLast(), primary};
      var replicasToSeal = async ? replicas.reversed() : List.of(replicas.getFirst());

      var load = new Load(cluster.node(primary), "r" + round + "/");
      for (var replica : replicasToSeal) {
        load.awaitAcknowledged(1 + random.nextInt(40));
        seal(cluster.node(replica));
      }
      load.awaitAcknowledged(WRITERS + 1 + random.nextInt(60));
      cluster.stop(stoppedNodes);
      load.stop();
      // A replica without a leader holds a client's retry, and would apply it after its promotion.
      // Once it has rejected this later write, it no longer holds earlier ones.
      var next = cluster.node(replicas.getFirst()).direct();
      assertThrows(StatusRuntimeException.class, () -> next.put("later", "value", Cluster.TIMEOUT));
      var isForced = async || !bothReplicasStayUp;
      var summary = promoteAndCheck(cluster, replicas.getFirst(), isForced, stoppedNodes, load);
      forced += isForced ? 1 : 0;
      System.out.printf(
          "%s, round %d, forced %d, %d ms: %s%n",
          mode, round, forced, (System.nanoTime() - startNanos) / 1_000_000, summary);
    }
  }

  private String promoteAndCheck(
      Cluster cluster, String next, boolean forced, String[] stoppedNodes, Load load)
      throws IOException {
    var client = cluster.node(next).client();
    var replication = client.replication();
    var statement = replication.planPromotion(next).message();
    if (forced) {
      assertThrows(UnsafeOperationException.class, () -> replication.promote(next), statement);
    }
    assertEquals(next, replication.promote(next, forced ? DataLoss.ACCEPT : DataLoss.REJECT).to());
    var former = primary;
    primary = next;
    var kept = keys(client);
    var missing =
        load.acknowledged.stream()
            .filter(each -> !each.isReflectedIn(kept))
            .collect(Collectors.toSet());
    assertLossReportIsAccurate(statement, missing.size());
    assertEquals(forced, !statement.contains("No acknowledged writes"), statement);

    cluster.start(stoppedNodes);
    awaitInSync(cluster, next);
    var rollbacks = replication.rollbacks().stream().filter(each -> !each.replayed()).toList();
    var formerPrimaryWrites = Set.<Write>of();
    for (var rollback : rollbacks) {
      var writes = writes(rollback);
      for (var write : writes) {
        assertFalse(
            write.isReflectedIn(kept), () -> write + " is in a rollback file but was not lost");
        assertTrue(
            missing.contains(write) || load.unknown.contains(write),
            () ->
                write
                    + " is in a rollback file but was neither acknowledged nor of unknown"
                    + " outcome");
      }
      formerPrimaryWrites = rollback.node().equals(former) ? writes : formerPrimaryWrites;
      for (var skipped : replication.replay(rollback)) {
        assertTrue(
            skipped.status() == ReplayStatus.SETTLED
                || (!forced && skipped.status() == ReplayStatus.UNCOMMITTED),
            skipped::toString);
      }
    }
    assertEquals(
        List.of(),
        missing.stream().filter(Predicate.not(formerPrimaryWrites::contains)).toList(),
        "lost writes missing from the rollback file");
    client.kv().withWriteConcern(WriteConcern.parse("all")).put("round", "over");
    var replayed = keys(client);
    load.acknowledged.forEach(write -> assertTrue(write.isReflectedIn(replayed), write::toString));
    return "%d acknowledged, %d of them lost, %d unknown, %d in the rollback file; %s"
        .formatted(
            load.acknowledged.size(),
            missing.size(),
            load.unknown.size(),
            formerPrimaryWrites.size(),
            statement);
  }

  private static void assertLossReportIsAccurate(String statement, int lost) {
    var number = LOST_ENTRY_COUNT.matcher(statement);
    var message = lost + " writes were lost, but the promotion reported: " + statement;
    if (number.find()) {
      var reported = Integer.parseInt(number.group(2));
      assertTrue(number.group(1) == null ? reported == lost : reported <= lost, message);
    } else {
      assertTrue(lost == 0 || statement.contains("Acknowledged writes may be lost"), message);
    }
  }

  private static Set<Write> writes(Rollback rollback) throws IOException {
    var writes = new HashSet<Write>();
    for (var text : Files.readAllLines(Path.of(rollback.file()))) {
      var line = JSON.readTree(text);
      writes.add(new Write(line.path("operation").asText(), line.path("key").asText()));
    }
    return writes;
  }

  private static Set<String> keys(QuorateClient client) {
    var keys = new HashSet<String>();
    try (var cursor = client.kv().scan(ScanOptions.all().withKeysOnly())) {
      cursor.forEach(pair -> keys.add(pair.keyString()));
    }
    keys.remove("round");
    return keys;
  }

  /** Runs concurrent writers, each with its own client, and records the outcome of every write. */
  private static final class Load {
    final Set<Write> acknowledged = ConcurrentHashMap.newKeySet();
    final Set<Write> unknown = ConcurrentHashMap.newKeySet();
    private final Queue<String> deletableKeys;
    private final List<QuorateClient> clients;
    private final List<CompletableFuture<Void>> writers = new ArrayList<>();
    private volatile boolean stopped;

    Load(ClusterNode primary, String prefix) {
      clients = IntStream.range(0, WRITERS).mapToObj(_ -> primary.clientBuilder().build()).toList();
      deletableKeys = new ConcurrentLinkedQueue<>(keys(clients.getFirst()));
      for (var client : clients) {
        var writerPrefix = prefix + writers.size() + "/";
        writers.add(
            CompletableFuture.runAsync(
                () -> write(client, writerPrefix), Thread.ofPlatform().daemon()::start));
      }
    }

    private void write(QuorateClient client, String prefix) {
      for (var count = 0; !stopped; count++) {
        var old = count % 2 == 0 ? null : deletableKeys.poll();
        var write = old == null ? new Write("put", prefix + count) : new Write("delete", old);
        try {
          if (old == null) {
            client.kv().put(write.key(), "value");
          } else {
            client.kv().delete(old);
          }
          acknowledged.add(write);
        } catch (QuorateException failure) {
          if (failure.outcome() != Outcome.NOT_APPLIED) {
            unknown.add(write);
          }
        }
      }
    }

    void awaitAcknowledged(int more) {
      var goal = acknowledged.size() + more;
      await().until(() -> acknowledged.size() >= goal);
    }

    /**
     * Stops the writers and aborts their in-flight calls, which would otherwise be retried on the
     * next primary.
     */
    void stop() {
      stopped = true;
      clients.stream()
          .map(client -> CompletableFuture.runAsync(client::close, Thread.ofPlatform()::start))
          .toList()
          .forEach(CompletableFuture::join);
      writers.forEach(CompletableFuture::join);
    }
  }
}
