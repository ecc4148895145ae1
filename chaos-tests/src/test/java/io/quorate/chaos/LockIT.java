package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.DataLoss;
import io.quorate.client.DistributedLock;
import io.quorate.client.LockLoss;
import io.quorate.client.ScanOptions;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests locks under faults. If no acknowledged write is lost, a lock has one holder at a time and
 * waiters acquire it in order. Otherwise, fencing tokens still increase, and a holder whose lock
 * was discarded is notified.
 */
class LockIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", TestScale.of(1, 20));

  /** A time to live that outlasts a round, so that the local clock cannot report the loss. */
  private static final Duration LONG_TTL = Duration.ofMinutes(10);

  private final SplittableRandom random = TestSeed.random("locks");

  /** A resource that rejects fencing tokens below the highest one that it has seen. */
  private static final class FencedResource {
    private long highest;

    boolean accepts(long token) {
      highest = Math.max(highest, token);
      return token == highest;
    }
  }

  private interface Fault {
    void inject(Cluster cluster) throws Exception;
  }

  @Test
  void locksAreExclusiveAndFairAcrossLeaderKillsAndPauses() throws Exception {
    ReusableCluster.STANDARD.run(
        cluster -> checkExclusiveAndFair(cluster, List.of(this::kill, this::pause)));
  }

  @Test
  @Tag(Tier.NEMESIS)
  void locksAreExclusiveAndFairAcrossLosslessPromotions() throws Exception {
    Cluster.named("locks-promotion")
        .primary("semi-sync")
        .run(cluster -> checkExclusiveAndFair(cluster, List.of(this::switchOver, this::failOver)));
  }

  @Test
  void fencingTokensIncreaseAcrossForcedPromotionsAndRestores() throws Exception {
    Cluster.named("locks-loss")
        .inProcess()
        .primary("async")
        .run(cluster -> {
          try (var contenders = new LockContenders(cluster, "lock", () -> 0)) {
            inject(cluster, contenders, List.of(this::forcePromotion, this::restore));
            assertFenced(contenders.tokens());
          }
        });
  }

  private void checkExclusiveAndFair(Cluster cluster, List<Fault> faults) throws Exception {
    var check = new LockEventCheck();
    try (var observer = cluster.clientBuilder().build();
        var _ = observer.kv().watchPrefix("lock/").listen(check);
        var contenders = new LockContenders(cluster, "lock", check::revision)) {
      inject(cluster, contenders, faults);
      var tokens = contenders.tokens();
      Await.until(
          "the watch has reported every holder",
          Cluster.TIMEOUT,
          () -> check.hasSeen(tokens),
          () -> check.violations().toString());
      TestLog.line("%d holders, of which %d had waited", tokens.size(), check.handovers());
      assertEquals(List.of(), check.violations());
      assertEquals(List.of(), contenders.overlaps());
      assertTrue(check.handovers() > tokens.size() / 2, "too few holders had to wait");
      assertFenced(tokens);
    }
  }

  private static void inject(Cluster cluster, LockContenders contenders, List<Fault> faults)
      throws Exception {
    contenders.awaitProgress();
    for (var round = 0; round < ROUNDS; round++) {
      for (var fault : faults) {
        fault.inject(cluster);
        cluster.awaitAllServing();
        contenders.awaitProgress();
      }
    }
  }

  /** Checks that a resource accepts each holder in turn, and then rejects its predecessor. */
  private static void assertFenced(List<Long> tokens) {
    var resource = new FencedResource();
    for (var i = 0; i < tokens.size(); i++) {
      assertTrue(resource.accepts(tokens.get(i)), "rejected the newest holder, " + tokens.get(i));
      assertFalse(i > 0 && resource.accepts(tokens.get(i - 1)), "accepted an older holder");
    }
  }

  private void kill(Cluster cluster) {
    var leader = cluster.leader();
    leader.kill();
    cluster.awaitOtherLeader(leader);
    leader.start();
  }

  /** Pauses the leader, which later resumes with requests that their clients have abandoned. */
  private void pause(Cluster cluster) {
    var leader = cluster.leader();
    leader.pause();
    cluster.awaitOtherLeader(leader);
    leader.resume();
  }

  private void switchOver(Cluster cluster) {
    promote(cluster, anyReplica(cluster), DataLoss.REJECT);
  }

  private void failOver(Cluster cluster) {
    var primary = cluster.leader();
    var replica = anyReplica(cluster);
    primary.kill();
    promote(cluster, replica, DataLoss.REJECT);
    primary.start();
  }

  /** Promotes the only replica that has not stored an acquisition. */
  private void forcePromotion(Cluster cluster) throws Exception {
    var stale = anyReplica(cluster);
    var others = cluster.nodes().stream().filter(node -> node != stale).toList();
    stale.kill();
    try (var client = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
        var older = client.locks().withTtl(LONG_TTL).acquire("promoted")) {
      others.forEach(ClusterNode::kill);
      stale.start();
      promote(cluster, stale, DataLoss.ACCEPT);
      others.forEach(ClusterNode::start);
      cluster.awaitAllServing();
      awaitLoss(older);
      assertSuccessorFences(cluster, older);
    }
  }

  /** Restores a state in which a former holder has the lock, and the current one is waiting. */
  private void restore(Cluster cluster) throws Exception {
    try (var client = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
        var unaffected = client.locks().withTtl(LONG_TTL).acquire("unaffected")) {
      // After the restore, the successor waits for this lease to expire.
      var first = client.locks().withTtl(Duration.ofSeconds(8)).acquire("restored");
      var waiter =
          CompletableFuture.supplyAsync(() -> client.locks().withTtl(LONG_TTL).acquire("restored"));
      Await.until(
          "the second client is waiting",
          Cluster.TIMEOUT,
          () -> !client.kv().scanPage(ScanOptions.prefix("restored/.waiters/")).kvs().isEmpty(),
          cluster::describe);
      var backup = backup(cluster, "create", "-o=json").get("id").asText();
      first.close();
      var older = waiter.get(1, TimeUnit.MINUTES);
      var _ = backup(cluster, "restore", "--in-place", "--accept-loss", "--id", backup, "-o=json");
      cluster.awaitAllServing();
      awaitLoss(older);
      // Closing the lost lock removes the waiter key that the restore has brought back.
      older.close();
      assertSuccessorFences(cluster, older);
      assertTrue(unaffected.isHeld(), "a lock that is part of the backup was reported as lost");
    }
  }

  private static void awaitLoss(DistributedLock lock) throws Exception {
    var lost = new CompletableFuture<LockLoss>();
    lock.onLost(lost::complete);
    assertEquals(LockLoss.Reason.REMOVED, lost.get(1, TimeUnit.MINUTES).reason());
    assertFalse(lock.isHeld());
  }

  private static void assertSuccessorFences(Cluster cluster, DistributedLock older) {
    try (var client = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
        var newer = client.locks().tryAcquire(older.name(), Cluster.TIMEOUT).orElseThrow()) {
      assertFenced(List.of(older.fencingToken(), newer.fencingToken()));
    }
  }

  private static JsonNode backup(Cluster cluster, String subcommand, String... options) {
    var repository = cluster.directory().resolve("backups").toString();
    var endpoints = "--endpoints=" + cluster.leader().address();
    var command = Stream.of("backup", subcommand, repository, endpoints, "--timeout=60s");
    return InProcessCli.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new))
        .expect(0)
        .json();
  }

  private ClusterNode anyReplica(Cluster cluster) {
    var replicas = cluster.followers();
    return replicas.get(random.nextInt(replicas.size()));
  }

  private static void promote(Cluster cluster, ClusterNode replica, DataLoss dataLoss) {
    Await.until(
        replica + " is the primary",
        Cluster.TIMEOUT,
        () -> {
          if (cluster.readyLeader().orElse(null) == replica) return true;
          try (var client = cluster.clientBuilder().build()) {
            return client.replication().promote(replica.address(), dataLoss).done();
          }
        },
        cluster::describe);
  }
}
