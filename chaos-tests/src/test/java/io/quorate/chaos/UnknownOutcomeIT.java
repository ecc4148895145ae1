package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Kv;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.SessionExpiredException;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a client can ask the cluster whether a timed-out write was applied, and that the
 * answer never changes afterward.
 */
class UnknownOutcomeIT {
  private static final int ROUNDS = TestScale.of(2, 10);
  private static final int WRITERS = 16;
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

  /**
   * A timeout below the minimum election timeout, so that the call fails before a new leader can be
   * elected.
   */
  private static final Duration BELOW_ELECTION_TIMEOUT = Duration.ofMillis(100);

  @Test
  void resolvedOutcomesMatchTheFinalState() throws Exception {
    ReusableCluster.STANDARD.run(UnknownOutcomeIT::resolveAcrossPauses);
  }

  private static void resolveAcrossPauses(Cluster cluster) throws Exception {
    var resolved = new HashMap<String, Boolean>();
    for (var round = 0; round < ROUNDS; round++) {
      runRound(cluster, round, resolved);
    }
    cluster.awaitEqualDigests();
    var kv = cluster.client().kv();
    resolved.forEach((key, applied) ->
        assertEquals(applied, kv.get(key).found(), key + " resolved: " + applied));
    var applied = resolved.values().stream().filter(each -> each).count();
    TestLog.line("%d unknown outcomes resolved, %d as applied", resolved.size(), applied);
    assertTrue(resolved.size() > applied, "inconclusive: no write was resolved as not applied");
  }

  private static void runRound(Cluster cluster, int round, Map<String, Boolean> resolved)
      throws Exception {
    try (var shortTimeoutClient = cluster.clientBuilder().timeout(SHORT_TIMEOUT).build()) {
      shortTimeoutClient.kv().withTimeout(Cluster.TIMEOUT).put("unknown/first", "session opened");
      var leader = cluster.leader();
      List<UnknownWrite> unknown;
      try {
        unknown = writeDuringFault(shortTimeoutClient, round, leader::pause);
        // Ask the new leader for the outcomes of half of the timed-out writes while the old leader
        // is still paused. Ask about the rest after the old leader resumes.
        resolve(cluster, unknown.subList(0, unknown.size() / 2), resolved);
      } finally {
        leader.resume();
      }
      resolve(cluster, unknown, resolved);
    }
  }

  /**
   * Writes from many threads, injects the fault midway, and returns the writes whose outcome is
   * unknown. Writes that were in flight when the fault began may have been applied. Later writes
   * wait in the paused leader's socket buffer until the leader resumes.
   */
  private static List<UnknownWrite> writeDuringFault(
      QuorateClient shortTimeoutClient, int round, Runnable injectFault) throws Exception {
    var before = new ConcurrentLinkedQueue<UnknownWrite>();
    var after = new ConcurrentLinkedQueue<UnknownWrite>();
    try (var executor = Executors.newFixedThreadPool(2 * WRITERS)) {
      for (var writer = 0; writer < WRITERS; writer++) {
        var prefix = "unknown/%d/%d/".formatted(round, writer);
        executor.execute(() -> writeUntilUnknown(shortTimeoutClient.kv(), prefix, before));
      }
      injectFault.run();
      for (var writer = 0; writer < WRITERS; writer++) {
        var prefix = "unknown/%d/%d/late/".formatted(round, writer);
        executor.execute(() ->
            writeUntilUnknown(
                shortTimeoutClient.kv().withTimeout(BELOW_ELECTION_TIMEOUT), prefix, after));
      }
    }
    // Interleave the writes sent before and after the fault, so that each half of the list
    // contains both kinds.
    var all = new ArrayList<UnknownWrite>();
    while (!before.isEmpty() || !after.isEmpty()) {
      Stream.of(before, after).map(Queue::poll).filter(Objects::nonNull).forEach(all::add);
    }
    return all;
  }

  private static void writeUntilUnknown(Kv kv, String prefix, Collection<UnknownWrite> unknown) {
    for (var number = 0; true; number++) {
      try {
        kv.put(prefix + number, "value");
      } catch (QuorateException e) {
        if (e.outcome() == Outcome.UNKNOWN) {
          unknown.add(new UnknownWrite(prefix + number, e.operationId().orElseThrow()));
        }
        return;
      }
    }
  }

  private static void resolve(
      Cluster cluster, List<UnknownWrite> unknown, Map<String, Boolean> resolved) {
    for (var write : unknown) {
      var applied =
          retryUntilResolved(cluster, () -> cluster.client().resolve(write.operation()).applied());
      var before = resolved.put(write.key(), applied);
      assertTrue(
          before == null || before == applied,
          write.key() + " was resolved differently the second time");
    }
  }

  private record UnknownWrite(String key, OperationId operation) {}

  private static boolean retryUntilResolved(Cluster cluster, Await.Probe<Boolean> query) {
    return Await.value(
        "an unknown outcome is resolved",
        Cluster.TIMEOUT,
        () -> java.util.Optional.of(query.call()),
        cluster::describe);
  }

  @Test
  void resolveFailsAfterTheSessionExpires() throws Exception {
    Cluster.named("expired-session")
        .inProcess()
        .nodes(1)
        .set("session.ttl", "5s")
        .run(UnknownOutcomeIT::resolveAfterExpiry);
  }

  private static void resolveAfterExpiry(Cluster cluster) {
    try (var idleClient = cluster.clientBuilder().build()) {
      var operation = idleClient.kv().put("silent", "1").write().operationId();
      // Sessions expire by the timestamps in the log, which advance only when entries are
      // appended. Another client must therefore keep writing.
      Await.until(
          "the session of an idle client expires",
          Cluster.TIMEOUT,
          () -> {
            cluster.client().kv().put("noise", "x");
            return isExpired(cluster, operation);
          },
          cluster::describe);
      assertThrows(SessionExpiredException.class, () -> idleClient.resolve(operation));
    }
  }

  private static boolean isExpired(Cluster cluster, OperationId operation) {
    try {
      cluster.client().resolve(operation);
      return false;
    } catch (SessionExpiredException e) {
      assertEquals(Outcome.UNKNOWN, e.outcome());
      return true;
    }
  }
}
