package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.LoopDisk;
import io.quorate.chaos.fault.Privileges;
import io.quorate.chaos.fault.SmallDisk;
import io.quorate.chaos.load.Load;
import io.quorate.client.Bytes;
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

/** A primary comes back after others have taken over, in whatever state it is. */
@Tag(Tier.PRIMARY)
class ReturningPrimaryIT {
  /** More than the nodes keep of their logs. */
  private static final int MEGABYTES = 24;

  private static final Duration BRIEFLY = Duration.ofSeconds(2);

  @Test
  void itFollowsWithoutItsDiskAndAfterTwoPromotionsThatItMissed() throws Exception {
    Cluster.named("returning-primary")
        .primary("semi-sync")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_keep_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(
            cluster -> {
              try (var load = Load.start(cluster.client(), 2)) {
                load.awaitAcknowledged(50);
                var before = cluster.status(cluster.leader()).nodeId();
                var wiped = killed(cluster);
                promote(cluster);
                load.awaitAcknowledged(50);
                wiped.wipe();
                wiped.start();
                cluster.awaitAllServing();
                assertNotEquals(before, cluster.status(wiped).nodeId());

                var late = killed(cluster);
                promote(cluster);
                writeMuch(cluster);
                promote(cluster);
                load.awaitAcknowledged(50);
                late.start();
                late.awaitLogged("full sync from", Cluster.SOON);
                cluster.awaitAllServing();
                assertNotEquals(late, cluster.leader());
                load.stop();
                load.verify(cluster);
              }
            });
  }

  private static ClusterNode killed(Cluster cluster) {
    var primary = cluster.leader();
    primary.kill();
    return primary;
  }

  private static void promote(Cluster cluster) {
    var promotion = cluster.client().replication().withTimeout(Cluster.SOON).promote("", false);
    assertTrue(promotion.done(), promotion::toString);
  }

  private static void writeMuch(Cluster cluster) {
    var value = new byte[1 << 20];
    var random = new Random(5); // else it would be compressed away
    for (var i = 0; i < MEGABYTES; i++) {
      random.nextBytes(value);
      cluster.client().kv().put(Bytes.utf8("much/" + i % 4), Bytes.of(value));
    }
  }

  @Test
  void aFrozenPrimaryThatWasReplacedAcknowledgesNothingAndFollows() throws Exception {
    Cluster.named("frozen-primary").primary("semi-sync").run(cluster -> thaw(cluster, false));
  }

  @Test
  void anAsynchronousOneAcknowledgesNothingToClientsThatKnowTheNewEpoch() throws Exception {
    Cluster.named("frozen-async").primary("async").run(cluster -> thaw(cluster, true));
  }

  /** The others are frozen when it wakes: it is all that clients reach, and nobody tells it. */
  private static void thaw(Cluster cluster, boolean async) {
    var former = cluster.leader();
    var others = cluster.followers();
    try (var old = cluster.clientBuilder().build();
        var young = cluster.clientBuilder().build()) {
      old.kv().withConcern(WriteConcern.parse("all")).put("key", "old");
      former.pause();
      try (var operator = QuorateClient.builder().endpoints(others.getFirst().address()).build()) {
        assertTrue(operator.replication().withTimeout(Cluster.SOON).promote("", async).done());
      }
      var clients = List.of(old, young);
      clients.forEach(client -> client.kv().withTimeout(Cluster.SOON).put("key", "new"));
      others.forEach(ClusterNode::pause);
      former.resume();
      if (async) { // it takes writes, from whoever knows no better
        Await.until(
            "the former primary acknowledges",
            Cluster.SOON,
            () -> former.direct().put("alone", "lost", BRIEFLY) != null,
            () -> former.log().tail(10));
      } else {
        assertThrows(
            StatusRuntimeException.class, () -> former.direct().put("alone", "lost", BRIEFLY));
        assertThrows(
            StatusRuntimeException.class,
            () -> former.direct().get("key", Consistency.LINEARIZABLE, BRIEFLY));
      }
      for (var client : clients) {
        var kv = client.kv().withTimeout(BRIEFLY);
        assertThrows(QuorateException.class, () -> kv.put("unanswered", "?"));
        assertThrows(QuorateException.class, () -> kv.get("key"));
      }
      others.forEach(ClusterNode::resume);
      Await.until(
          "the former primary follows",
          Cluster.SOON,
          () ->
              cluster.status(former).leader().equals(cluster.leader().name())
                  && cluster.leader() != former,
          cluster::describe);
      cluster.awaitAllServing();
      old.kv().withConcern(WriteConcern.parse("all:applied")).put("after", "1");
      assertEquals(
          Optional.of("new"), former.direct().get("key", Consistency.EVENTUAL, BRIEFLY).value());
      assertEquals(Optional.empty(), old.kv().get("alone").value());
      var writtenDown = new ArrayList<String>();
      for (var rollback : old.replication().rollbacks()) {
        old.replication()
            .lost(rollback, each -> writtenDown.add(((RolledBackKey) each).key().utf8()));
      }
      assertFalse(writtenDown.contains("unanswered"), "it has logged a write of the new epoch");
      assertTrue(!async || writtenDown.contains("alone"), writtenDown::toString);
    }
  }

  @Test
  void afterAPowerCutOfAllThePromotedReplicaHasEveryAcknowledgedWrite() throws Exception {
    Privileged.require("disks that lose their power", Privileges.missingForDisks());
    var disks = new ArrayList<LoopDisk>();
    Cluster.named("power-cut-promotion")
        .primary("semi-sync")
        .beforeStart(cluster -> cluster.nodes().forEach(node -> disks.add(disk(cluster, node))))
        .allowErrors("RaftLog", "RatisGroup", "RaftStorage", "LeaderElection", "LifeCycle")
        .run(
            cluster -> {
              var primary = cluster.leader();
              var replicas = cluster.followers();
              try (var client = cluster.clientBuilder().timeout(BRIEFLY).build();
                  var load = Load.start(client, 4)) {
                Await.until(
                    "the replicas have the rule on their disks",
                    Duration.ofSeconds(10), // sooner than they would flush anyway
                    () ->
                        replicas.stream().allMatch(node -> cluster.status(node).durableIndex() > 0),
                    cluster::describe);
                load.awaitAcknowledged(300);
                disks.reversed().forEach(LoopDisk::cutPower); // those of the replicas first
                cluster.nodes().forEach(ClusterNode::kill);
                load.stop();
                disks.forEach(LoopDisk::restorePower);
                replicas.forEach(ClusterNode::start);
                var replication = cluster.client().replication();
                Await.until(
                    "both replicas answer",
                    Cluster.SOON,
                    () -> replication.planPromotion("").message().contains("Nothing acknowledged"),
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

  /** With rule 3 any three of five nodes have all, and so has any majority that elects. */
  @Test
  void twoOfFiveNodesMayDieAtOnce() throws Exception {
    Cluster.named("two-of-five")
        .nodes(5)
        .primary("sync")
        .set("replication.sync_quorum", "2")
        .run(
            cluster -> {
              try (var load = Load.start(cluster.client(), 2)) {
                load.awaitAcknowledged(50);
                killTwo(cluster, () -> promote(cluster));
                load.awaitAcknowledged(50);
                assertTrue(cluster.client().replication().autoFailover(true).done());
                load.awaitAcknowledged(50);
                killTwo(cluster, () -> load.awaitAcknowledged(50));
                load.stop();
                load.verify(cluster);
              }
            });
  }

  private static void killTwo(Cluster cluster, Runnable meanwhile) {
    var primary = cluster.leader();
    var another = cluster.followers().getFirst();
    primary.kill();
    another.kill();
    meanwhile.run();
    primary.start();
    another.start();
    cluster.awaitAllServing();
  }

  @Test
  void aReplicaWhoseDiskIsFullIsNotPromotedAndNothingChanges() throws Exception {
    Privileged.require("a full disk", Privileges.missingForMounts());
    var disk = new AtomicReference<SmallDisk>();
    Cluster.named("full-successor")
        .set("disk.ballast_bytes", "4MiB")
        .primary("semi-sync")
        .beforeStart(cluster -> mount(cluster, disk))
        .allowErrors("space left", "RaftLog", "could not be applied")
        .run(
            cluster -> {
              cluster.client().kv().put("key", "value");
              disk.get().fill();
              Await.until(
                  "n3 is refused",
                  Cluster.SOON,
                  () -> isRefused(cluster, "n3 cannot be the primary: its disk is full"),
                  cluster::describe);
              assertEquals(cluster.node(1), cluster.leader());
              cluster.client().kv().put("key", "goes on");
              disk.get().free();
              cluster.awaitAllServing();
            });
  }

  private static void mount(Cluster cluster, AtomicReference<SmallDisk> disk) {
    disk.set(SmallDisk.mount(cluster.node(3).data(), 160));
    cluster.onClose(disk.get()::close);
  }

  private static boolean isRefused(Cluster cluster, String why) {
    try {
      cluster.client().replication().planPromotion("n3");
      return false;
    } catch (UnsafeOperationException refused) {
      Report.line("%s", refused);
      return refused.toString().contains(why);
    }
  }

  @Test
  void oneThatRestartsWithATailTwoEpochsLateAcknowledgesNothing() throws Exception {
    Cluster.named("restarted-async")
        .primary("async")
        .run(
            cluster -> {
              var former = cluster.leader();
              var others = cluster.followers();
              cluster.client().kv().withConcern(WriteConcern.parse("all")).put("key", "old");
              others.forEach(ClusterNode::kill);
              former.direct().put("tail", "lost", Cluster.SOON);
              former.kill();
              others.forEach(ClusterNode::start);
              others.forEach(node -> awaitPlan(cluster, node));
              for (var next : others) {
                awaitPlan(cluster, next);
                var replication = cluster.client().replication().withTimeout(Cluster.SOON);
                assertEquals(next.name(), replication.promote(next.name(), true).to());
              }
              try (var client = cluster.clientBuilder().build()) {
                client.kv().withTimeout(Cluster.SOON).put("key", "new");
                others.forEach(ClusterNode::pause);
                former.start();
                former.awaitLogged("is waiting for replicas to confirm", Cluster.SOON);
                assertThrows(
                    StatusRuntimeException.class,
                    () -> former.direct().put("alone", "lost", BRIEFLY));
                assertGetsNothing(client);
                others.forEach(ClusterNode::resume);
                awaitFollows(cluster, former, others.getLast());
                assertEquals(Optional.empty(), client.kv().get("tail").value());
                var writtenDown = new ArrayList<String>();
                for (var rollback : client.replication().rollbacks()) {
                  client
                      .replication()
                      .lost(rollback, each -> writtenDown.add(((RolledBackKey) each).key().utf8()));
                }
                assertEquals(List.of("tail"), writtenDown);
              }
            });
  }

  @Test
  void aWipedOneThatReachesNobodyAcknowledgesNothingAndFollowsLater() throws Exception {
    Cluster.named("wiped-alone")
        .primary("semi-sync")
        .run(
            cluster -> {
              var others = cluster.followers();
              var former = killed(cluster);
              promote(cluster);
              var primary = cluster.leader();
              try (var client = cluster.clientBuilder().build()) {
                client.kv().withTimeout(Cluster.SOON).put("key", "new");
                others.forEach(ClusterNode::pause);
                former.wipe();
                former.start("membership.allow_bootstrap=false"); // as docs/runbooks.md has it
                Await.until(
                    "the former primary says what it waits for",
                    Cluster.SOON,
                    () -> former.log().contains("waiting to join the existing cluster"),
                    () -> former.log().tail(10));
                assertGetsNothing(client);
                others.forEach(ClusterNode::resume);
                awaitFollows(cluster, former, primary);
              }
            });
  }

  /** The node may still be starting, or entering an epoch. */
  private static void awaitPlan(Cluster cluster, ClusterNode node) {
    Await.until(
        node + " can be promoted",
        Cluster.SOON,
        () -> !cluster.client().replication().planPromotion(node.name()).done(),
        cluster::describe);
  }

  private static void assertGetsNothing(QuorateClient client) {
    var kv = client.kv().withTimeout(BRIEFLY);
    assertThrows(QuorateException.class, () -> kv.put("unanswered", "?"));
    assertThrows(QuorateException.class, () -> kv.get("key"));
  }

  private static void awaitFollows(Cluster cluster, ClusterNode former, ClusterNode primary) {
    Await.until(
        "the former primary follows",
        Cluster.SOON,
        () -> cluster.status(former).leader().equals(primary.name()),
        cluster::describe);
    cluster.awaitAllServing();
    cluster.awaitEqualDigests();
    assertEquals(
        Optional.of("new"), former.direct().get("key", Consistency.EVENTUAL, BRIEFLY).value());
  }
}
