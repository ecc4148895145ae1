package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FileCorruption;
import io.quorate.client.WriteConcern;
import io.quorate.server.ratis.log.OfflineLogEditor;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node recovers when its Raft log has been damaged by a power cut, a bad disk or a
 * manual repair.
 */
class LogRecoveryIT {
  private static final Pattern OPEN_SEGMENT = Pattern.compile("log_inprogress_\\d+");
  private static final int KEYS = 30;
  private static final String VALUE = "v".repeat(1000);

  @Test
  void nodeWithALogHoleDoesNotVoteForACandidateThatLacksTheEntries() throws Exception {
    Cluster.named("log-hole-vote")
        .inProcess()
        .run(cluster -> {
          var leader = cluster.leader();
          var damaged = cluster.followers().getFirst();
          var lagging = cluster.followers().getLast();
          var id = cluster.status(damaged).id();
          lagging.kill();
          write(cluster, "majority");
          leader.kill();
          damaged.kill();
          var file = FileCorruption.zeroSector(damaged.group().resolve("current"), OPEN_SEGMENT);

          damaged.start();
          lagging.start();
          awaitRecovering(damaged, file);
          cluster.status(lagging);
          Await.during(
              "no leader is elected",
              Duration.ofSeconds(5),
              () -> cluster.readyLeader().isEmpty(),
              cluster::describe);

          leader.start();
          cluster.awaitAllServing();
          assertAllKeys(cluster);
          assertEquals(id, cluster.status(damaged).id());
        });
  }

  @Test
  void nodeWhoseStateCoversItsLogHoleLeadsAFollowerThatNeedsASnapshot() throws Exception {
    Cluster.named("log-hole-covered")
        .inProcess()
        .run(cluster -> {
          var leader = cluster.leader();
          var damaged = cluster.followers().getFirst();
          var lagging = cluster.followers().getLast();
          var log = damaged.group().resolve("current");
          lagging.kill();
          write(cluster, "majority");
          Await.until(
              damaged + " is cut off with no unapplied entry",
              Cluster.TIMEOUT,
              () -> {
                cluster.network().link(leader.name(), damaged.name()).drop();
                var applied = damaged.status().raft().appliedIndex();
                var sent = OfflineLogEditor.end(leader.group().resolve("current")).index();
                if (applied < sent) cluster.network().heal();
                return applied >= sent;
              },
              cluster::describe);
          leader.kill();
          // A shutdown flushes the state, so the node will discard its log and lose nothing.
          damaged.terminate();
          FileCorruption.zeroSector(log, OPEN_SEGMENT);
          cluster.network().heal();

          damaged.start();
          lagging.start();
          assertEquals(damaged, cluster.leader());
          assertAllKeys(cluster);
          leader.start();
          cluster.awaitAllServing();
        });
  }

  @Test
  void clusterWithHolesInAllLogsWaitsForTheOperator() throws Exception {
    Cluster.named("log-hole-all").inProcess().run(LogRecoveryIT::damageAllAndRecover);
  }

  @Test
  @Tag(Tier.STORAGE)
  void singleNodeWithALogHoleWaitsForTheOperator() throws Exception {
    Cluster.named("log-hole-single")
        .nodes(1)
        .allowErrors("the Raft metadata of this node is damaged")
        .run(cluster -> {
          damageAllAndRecover(cluster);
          damageAndRewriteMetadata(cluster.node(1));
          cluster.awaitWritable(Cluster.TIMEOUT);
          assertTrue(cluster.client().kv().get("key-0").found());
        });
  }

  @Test
  @Tag(Tier.STORAGE)
  void primaryWithTheOnlyCopyWaitsForTheOperator() throws Exception {
    Cluster.named("log-hole-async")
        .nodes(1)
        .primary("async")
        .run(cluster -> damageAllAndRun(cluster, "failover --to n1 --dry-run", "failover --to n1"));
  }

  /** Corrupts the node's Raft metadata file and then repairs it as the runbook describes. */
  private static void damageAndRewriteMetadata(ClusterNode node) throws IOException {
    var file = node.group().resolve("current/raft-meta");
    node.kill();
    Files.writeString(file, "garbage");
    node.start();
    assertEquals(1, node.awaitExit(Cluster.TIMEOUT));
    var term = Pattern.compile("lowest term: (\\d+)").matcher(node.log().tail(10));
    assertTrue(term.find(), () -> node.log().tail(10));
    Files.writeString(file, "term=" + term.group(1) + "\nvotedFor=unknown\n");
    node.start();
  }

  private static void damageAllAndRecover(Cluster cluster) throws IOException {
    damageAllAndRun(cluster, "recover quorum --dry-run", "recover quorum");
  }

  private static CliRunner.Result quorate(Cluster cluster, String line) {
    return InProcessCli.run((line + " --endpoints " + cluster.node(1).address()).split(" ", -1));
  }

  private static void damageAllAndRun(Cluster cluster, String plan, String apply)
      throws IOException {
    write(cluster, "all");
    // The leader is killed last, because an election would start a new segment.
    var leader = cluster.leader();
    cluster.followers().forEach(ClusterNode::kill);
    leader.kill();
    var files = new HashMap<ClusterNode, Path>();
    for (var node : cluster.nodes()) {
      files.put(node, FileCorruption.zeroSector(node.group().resolve("current"), OPEN_SEGMENT));
      // A state that happened to be flushed after the last write would make up for the hole.
      node.wipeState();
      node.start();
    }
    files.forEach(LogRecoveryIT::awaitRecovering);

    var planned = quorate(cluster, plan).expect(0);
    assertTrue(planned.out().contains("the log is damaged on n1"), planned::toString);
    quorate(cluster, apply).expect(5);
    quorate(cluster, apply + " --accept-loss").expect(0);

    cluster.recreateClient().awaitAllServing();
    assertTrue(cluster.client().kv().get("key-0").found());
    cluster.awaitWritable(Cluster.TIMEOUT);
  }

  @Test
  @Tag(Tier.STORAGE)
  void replicaAndPrimaryRecoverFromALogHoleAutomatically() throws Exception {
    Cluster.named("log-hole-primary")
        .primary("semi-sync")
        .run(cluster -> {
          write(cluster, "all");
          for (var node : List.of(cluster.node(2), cluster.node(1))) {
            node.kill();
            FileCorruption.zeroSector(node.group().resolve("current"), OPEN_SEGMENT);
            node.start();
            cluster.awaitAllServing();
            cluster.awaitEqualDigests();
          }
          assertAllKeys(cluster);
          assertEquals(cluster.node(1), cluster.leader());
        });
  }

  @Test
  @Tag(Tier.STORAGE)
  void nodesStartAfterALostSegmentRename() throws Exception {
    Cluster.named("lost-rename")
        .run(cluster -> {
          rollSegment(cluster);
          write(cluster, "all");
          cluster.nodes().forEach(ClusterNode::kill);
          for (var node : cluster.nodes()) {
            var first = firstSegment(node);
            Files.move(first, first.resolveSibling("log_inprogress_0"));
            node.start();
          }
          Await.until(
              "a leader is elected",
              Duration.ofSeconds(25),
              () -> cluster.readyLeader().isPresent(),
              cluster::describe);
          assertAllKeys(cluster);
        });
  }

  @Test
  @Tag(Tier.STORAGE)
  void nodeWithDeletedStateReplicatesAgainAfterAFullSync() throws Exception {
    Cluster.named("state-deleted")
        .run(cluster -> {
          rollSegment(cluster);
          write(cluster, "all");
          var node = cluster.followers().getFirst();
          node.kill();
          // Delete the oldest log segment to simulate a purge of the Raft log.
          Files.delete(firstSegment(node));
          node.wipeState();
          write(cluster, "majority");

          node.start();
          node.awaitLogged("full sync done", Cluster.TIMEOUT);
          cluster.status(node);
          cluster
              .client()
              .kv()
              .withWriteConcern(WriteConcern.parse("all"))
              .withTimeout(Duration.ofSeconds(10))
              .put("after", "the full sync");
        });
  }

  private static void rollSegment(Cluster cluster) {
    var next = cluster.followers().getFirst().name();
    cluster.client().admin().transferLeadership(next, Cluster.TIMEOUT);
  }

  private static Path firstSegment(ClusterNode node) throws IOException {
    try (var files = Files.newDirectoryStream(node.group().resolve("current"), "log_0-*")) {
      return files.iterator().next();
    }
  }

  private static void write(Cluster cluster, String concern) {
    var kv = cluster.client().kv().withWriteConcern(WriteConcern.parse(concern));
    for (var i = 0; i < KEYS; i++) {
      kv.put("key-" + i, VALUE);
    }
  }

  private static void assertAllKeys(Cluster cluster) {
    for (var i = 0; i < KEYS; i++) {
      assertTrue(cluster.client().kv().get("key-" + i).found(), "key-" + i);
    }
  }

  /** Waits until the node reports the damaged file as its reason for not being ready. */
  private static void awaitRecovering(ClusterNode node, Path file) {
    var request = HttpRequest.newBuilder(URI.create("http://" + node.http() + "/readyz")).build();
    try (var http = HttpClient.newHttpClient()) {
      Await.until(
          node + " reports its damaged log",
          Cluster.TIMEOUT,
          () -> {
            assertTrue(node.isRunning(), () -> node.log().tail(5));
            var reply = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertEquals(503, reply.statusCode());
            return reply.body().contains(file.getFileName().toString());
          },
          () -> node.log().tail(10));
    }
    assertTrue(Files.exists(node.group().resolve("damaged-log")), "the file was not kept");
  }
}
