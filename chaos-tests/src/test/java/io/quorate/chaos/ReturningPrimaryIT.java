package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Bytes;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackKey;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.proto.v1.Consistency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a former primary that returns in various states after another node has been promoted. */
@Tag(Tier.PRIMARY)
class ReturningPrimaryIT {
  /**
   * The number of megabytes to write. This is more than the nodes retain in their logs, so a node
   * that misses the writes needs a snapshot.
   */
  private static final int MEGABYTES = 24;

  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  @Test
  void rejoinsAfterAWipeAndAfterMissingTwoPromotions() throws Exception {
    Cluster.named("returning-primary")
        .primary("semi-sync")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(cluster -> {
          try (var load = BackgroundWriters.start(cluster.client(), 2)) {
            load.awaitAcknowledged(50);
            var before = cluster.status(cluster.leader()).id();
            var wiped = killPrimary(cluster);
            promote(cluster);
            load.awaitAcknowledged(50);
            wiped.wipe();
            wiped.start();
            cluster.awaitAllServing();
            assertNotEquals(before, cluster.status(wiped).id());

            var late = killPrimary(cluster);
            promote(cluster);
            writeBeyondLogRetention(cluster);
            promote(cluster);
            load.awaitAcknowledged(50);
            late.start();
            late.awaitLogged("full sync from", Cluster.TIMEOUT);
            cluster.awaitAllServing();
            assertNotEquals(late, cluster.leader());
            load.stop();
            load.verify(cluster);
          }
        });
  }

  private static ClusterNode killPrimary(Cluster cluster) {
    var primary = cluster.leader();
    primary.kill();
    return primary;
  }

  private static void promote(Cluster cluster) {
    var promotion = cluster.client().replication().withTimeout(Cluster.TIMEOUT).promote();
    assertTrue(promotion.done(), promotion::toString);
  }

  private static void writeBeyondLogRetention(Cluster cluster) {
    var value = new byte[1 << 20];
    // Use random values, so that compression cannot reduce their size.
    var random = new Random(5);
    for (var i = 0; i < MEGABYTES; i++) {
      random.nextBytes(value);
      cluster.client().kv().put(Bytes.utf8("much/" + i % 4), Bytes.of(value));
    }
  }

  @Test
  void replacedFrozenPrimaryAcknowledgesNothingAndRejoins() throws Exception {
    Cluster.named("frozen-primary")
        .primary("semi-sync")
        .run(cluster -> resumeReplacedPrimary(cluster, false));
  }

  @Test
  void replacedAsyncPrimaryAcknowledgesNothingToClientsOfTheNewEpoch() throws Exception {
    Cluster.named("frozen-async")
        .primary("async")
        .run(cluster -> resumeReplacedPrimary(cluster, true));
  }

  /**
   * Pauses the primary, promotes a replica, and then resumes the former primary while all other
   * nodes are paused. Clients can then reach only the former primary, and no peer can tell it that
   * it has been replaced.
   */
  private static void resumeReplacedPrimary(Cluster cluster, boolean async) {
    var former = cluster.leader();
    var others = cluster.followers();
    try (var oldClient = cluster.clientBuilder().build();
        var newClient = cluster.clientBuilder().build()) {
      oldClient.kv().withWriteConcern(WriteConcern.parse("all")).put("key", "old");
      former.pause();
      try (var operator = QuorateClient.builder().endpoints(others.getFirst().address()).build()) {
        assertTrue(
            operator
                .replication()
                .withTimeout(Cluster.TIMEOUT)
                .promote(async ? DataLoss.ACCEPT : DataLoss.REJECT)
                .done());
      }
      var clients = List.of(oldClient, newClient);
      clients.forEach(client -> client.kv().withTimeout(Cluster.TIMEOUT).put("key", "new"));
      others.forEach(ClusterNode::pause);
      former.resume();
      if (async) {
        // In async mode, the former primary accepts writes until it learns that a replica has been
        // promoted.
        Await.until(
            "the former primary acknowledges a write",
            Cluster.TIMEOUT,
            () -> former.direct().put("alone", "lost", SHORT_TIMEOUT) != null,
            () -> former.log().tail(10));
      } else {
        assertThrows(
            StatusRuntimeException.class,
            () -> former.direct().put("alone", "lost", SHORT_TIMEOUT));
        assertThrows(
            StatusRuntimeException.class,
            () -> former.direct().get("key", Consistency.LINEARIZABLE, SHORT_TIMEOUT));
      }
      for (var client : clients) {
        var kv = client.kv().withTimeout(SHORT_TIMEOUT);
        assertThrows(QuorateException.class, () -> kv.put("unanswered", "?"));
        assertThrows(QuorateException.class, () -> kv.get("key"));
      }
      others.forEach(ClusterNode::resume);
      Await.until(
          "the former primary follows the new one",
          Cluster.TIMEOUT,
          () ->
              cluster.status(former).raft().leader().orElse("").equals(cluster.leader().name())
                  && cluster.leader() != former,
          cluster::describe);
      cluster.awaitAllServing();
      oldClient.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("after", "1");
      assertEquals(
          Optional.of("new"),
          former.direct().get("key", Consistency.EVENTUAL, SHORT_TIMEOUT).value());
      assertEquals(Optional.empty(), oldClient.kv().get("alone").value());
      var rolledBackKeys = new ArrayList<String>();
      for (var rollback : oldClient.replication().rollbacks()) {
        oldClient
            .replication()
            .forEachRolledBack(
                rollback,
                lostRecord -> rolledBackKeys.add(((RolledBackKey) lostRecord).key().utf8()));
      }
      assertFalse(
          rolledBackKeys.contains("unanswered"),
          "the former primary logged a write from a client of the new epoch");
      assertTrue(!async || rolledBackKeys.contains("alone"), rolledBackKeys::toString);
    }
  }

  @Test
  void promotedReplicaHasEveryAcknowledgedWriteAfterAClusterWidePowerCut() throws Exception {
    Privileged.require("power cuts", FaultInjectionPrivileges.missingForDisks());
    var disks = new ArrayList<LoopDisk>();
    Cluster.named("power-cut-promotion")
        .primary("semi-sync")
        .beforeStart(cluster -> cluster.nodes().forEach(node -> disks.add(disk(cluster, node))))
        .allowErrors(
            "RaftLog", "StateMachineCallbacks", "RaftStorage", "LeaderElection", "LifeCycle")
        .run(cluster -> {
          var primary = cluster.leader();
          var replicas = cluster.followers();
          try (var client = cluster.clientBuilder().timeout(SHORT_TIMEOUT).build();
              var load = BackgroundWriters.start(client, 4)) {
            Await.until(
                "the replicas have persisted the write quorum",
                // This timeout is shorter than the interval of a node's periodic flush to
                // disk, so that flush cannot satisfy the condition.
                Duration.ofSeconds(10),
                () ->
                    replicas.stream()
                        .allMatch(node -> cluster.status(node).storage().durableIndex() > 0),
                cluster::describe);
            load.awaitAcknowledged(300);
            // Iterate in reverse order, so that the replicas lose power before the primary
            // does.
            disks.reversed().forEach(LoopDisk::cutPower);
            cluster.nodes().forEach(ClusterNode::kill);
            load.stop();
            disks.forEach(LoopDisk::restorePower);
            replicas.forEach(ClusterNode::start);
            var replication = cluster.client().replication();
            Await.until(
                "both replicas respond",
                Cluster.TIMEOUT,
                () -> replication.planPromotion().message().contains("No acknowledged writes"),
                cluster::describe);
            promote(cluster);
            load.verify(cluster);
          }
          primary.start();
        });
  }

  private static LoopDisk disk(Cluster cluster, ClusterNode node) {
    var disk = LoopDisk.mount(node.data().resolveSibling("disk.img"), node.data(), 256);
    cluster.onClose(disk::close);
    return disk;
  }

  /**
   * With a write quorum of 3, each acknowledged write is on at least one of any three of the five
   * nodes. Any majority that elects a leader therefore has every acknowledged write.
   */
  @Test
  void toleratesTwoSimultaneousFailuresOutOfFive() throws Exception {
    Cluster.named("two-of-five")
        .nodes(5)
        .primary("sync")
        .set("replication.sync_quorum", "2")
        .run(cluster -> {
          try (var load = BackgroundWriters.start(cluster.client(), 2)) {
            load.awaitAcknowledged(50);
            killTwo(cluster, () -> promote(cluster));
            load.awaitAcknowledged(50);
            // As in a promotion, all five nodes reopen their Raft groups.
            var replication = cluster.client().replication().withTimeout(Cluster.TIMEOUT);
            assertTrue(replication.setAutoFailover(true).done());
            load.awaitAcknowledged(50);
            killTwo(cluster, () -> load.awaitAcknowledged(50));
            load.stop();
            load.verify(cluster);
          }
        });
  }

  private static void killTwo(Cluster cluster, Runnable whileDown) {
    var primary = cluster.leader();
    var another = cluster.followers().getFirst();
    primary.kill();
    another.kill();
    whileDown.run();
    primary.start();
    another.start();
    cluster.awaitAllServing();
  }

  @Test
  void rejectsPromotingAReplicaWithAFullDisk() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disk = new AtomicReference<TmpfsDisk>();
    Cluster.named("full-successor")
        .set("disk.ballast_bytes", "4MiB")
        .primary("semi-sync")
        .beforeStart(cluster -> mount(cluster, disk))
        .allowErrors("space left", "RaftLog", "could not be applied")
        .run(cluster -> {
          cluster.client().kv().put("key", "value");
          disk.get().fill();
          Await.until(
              "the promotion of n3 is rejected",
              Cluster.TIMEOUT,
              () -> isPromotionRejected(cluster, "n3 cannot be the primary: its disk is full"),
              cluster::describe);
          assertEquals(cluster.node(1), cluster.leader());
          cluster.client().kv().put("key", "goes on");
          disk.get().free();
          cluster.awaitAllServing();
        });
  }

  private static void mount(Cluster cluster, AtomicReference<TmpfsDisk> disk) {
    disk.set(TmpfsDisk.mount(cluster.node(3).data(), 160));
    cluster.onClose(disk.get()::close);
  }

  private static boolean isPromotionRejected(Cluster cluster, String expectedReason) {
    try {
      cluster.client().replication().planPromotion("n3");
      return false;
    } catch (UnsafeOperationException e) {
      TestLog.line("%s", e);
      return e.toString().contains(expectedReason);
    }
  }

  @Test
  void primaryThatRestartsTwoEpochsBehindAcknowledgesNothing() throws Exception {
    Cluster.named("restarted-async")
        .primary("async")
        .run(cluster -> {
          var former = cluster.leader();
          var others = cluster.followers();
          cluster.client().kv().withWriteConcern(WriteConcern.parse("all")).put("key", "old");
          others.forEach(ClusterNode::kill);
          former.direct().put("tail", "lost", Cluster.TIMEOUT);
          former.kill();
          others.forEach(ClusterNode::start);
          others.forEach(node -> awaitPlan(cluster, node));
          for (var next : others) {
            awaitPlan(cluster, next);
            var replication = cluster.client().replication().withTimeout(Cluster.TIMEOUT);
            assertEquals(next.name(), replication.promote(next.name(), DataLoss.ACCEPT).to());
          }
          try (var client = cluster.clientBuilder().build()) {
            client.kv().withTimeout(Cluster.TIMEOUT).put("key", "new");
            others.forEach(ClusterNode::pause);
            former.start();
            former.awaitLogged("is waiting for replicas to confirm", Cluster.TIMEOUT);
            assertThrows(
                StatusRuntimeException.class,
                () -> former.direct().put("alone", "lost", SHORT_TIMEOUT));
            assertCallsFail(client);
            others.forEach(ClusterNode::resume);
            awaitFollows(cluster, former, others.getLast());
            assertEquals(Optional.empty(), client.kv().get("tail").value());
            var rolledBackKeys = new ArrayList<String>();
            for (var rollback : client.replication().rollbacks()) {
              client
                  .replication()
                  .forEachRolledBack(
                      rollback,
                      lostRecord -> rolledBackKeys.add(((RolledBackKey) lostRecord).key().utf8()));
            }
            assertEquals(List.of("tail"), rolledBackKeys);
          }
        });
  }

  @Test
  void wipedIsolatedPrimaryAcknowledgesNothingAndRejoinsLater() throws Exception {
    Cluster.named("wiped-alone")
        .primary("semi-sync")
        .run(cluster -> {
          var others = cluster.followers();
          var former = killPrimary(cluster);
          promote(cluster);
          var primary = cluster.leader();
          try (var client = cluster.clientBuilder().build()) {
            client.kv().withTimeout(Cluster.TIMEOUT).put("key", "new");
            others.forEach(ClusterNode::pause);
            former.wipe();
            // Disable bootstrapping, as docs/runbooks/README.md recommends, so that the
            // wiped node cannot create a second cluster.
            former.start("membership.allow_bootstrap=false");
            Await.until(
                "the former primary logs that it is waiting to join",
                Cluster.TIMEOUT,
                () -> former.log().contains("waiting to join the existing cluster"),
                () -> former.log().tail(10));
            assertCallsFail(client);
            others.forEach(ClusterNode::resume);
            awaitFollows(cluster, former, primary);
          }
        });
  }

  /**
   * Waits until a dry run of promoting the node to primary succeeds. A dry run can fail while the
   * node is starting or switching to a new primary.
   */
  private static void awaitPlan(Cluster cluster, ClusterNode node) {
    Await.until(
        node + " can be promoted",
        Cluster.TIMEOUT,
        () -> !cluster.client().replication().planPromotion(node.name()).done(),
        cluster::describe);
  }

  private static void assertCallsFail(QuorateClient client) {
    var kv = client.kv().withTimeout(SHORT_TIMEOUT);
    assertThrows(QuorateException.class, () -> kv.put("unanswered", "?"));
    assertThrows(QuorateException.class, () -> kv.get("key"));
  }

  private static void awaitFollows(Cluster cluster, ClusterNode former, ClusterNode primary) {
    Await.until(
        "the former primary follows the new one",
        Cluster.TIMEOUT,
        () -> cluster.status(former).raft().leader().orElse("").equals(primary.name()),
        cluster::describe);
    cluster.awaitAllServing();
    cluster.awaitEqualDigests();
    assertEquals(
        Optional.of("new"),
        former.direct().get("key", Consistency.EVENTUAL, SHORT_TIMEOUT).value());
  }
}
