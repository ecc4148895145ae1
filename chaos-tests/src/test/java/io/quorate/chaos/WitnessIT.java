package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Bytes;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a cluster of two data nodes and a witness, which votes and stores the log but no keys or
 * documents.
 */
@Tag(Tier.PRIMARY)
class WitnessIT {
  /**
   * The number of megabytes to write. This is more than the nodes retain in their logs, so a node
   * that misses the writes needs a snapshot.
   */
  private static final int MEGABYTES = 24;

  private static final long MAX_WITNESS_BYTES = 2 << 20;

  @Test
  void witnessEnablesAutomaticFailoverBetweenTwoNodes() throws Exception {
    Cluster.named("witness")
        .nodes(2)
        .laterNodes(1)
        .set("replication.mode", "semi-sync")
        .set("replication.auto_failover", "true")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(cluster -> {
          assertTrue(
              warnings(cluster).contains("automatic failover is not possible"), warnings(cluster));
          writeBeyondLogRetention(cluster);
          var witness = cluster.node(3);
          witness.start("node.role=witness");
          // Allow extra time, because the witness is starting for the first time.
          cluster.awaitAllServing(Cluster.TIMEOUT.multipliedBy(2));
          Await.until(
              "the witness becomes a voter",
              Cluster.TIMEOUT,
              () -> cluster.status(witness).role() == NodeStatus.Role.WITNESS,
              cluster::describe);
          assertEquals("", warnings(cluster));
          assertTrue(
              cluster.status(witness).traffic().snapshotBytesReceived() < MAX_WITNESS_BYTES,
              cluster::describe);
          assertTrue(size(witness.group().resolve("state")) < MAX_WITNESS_BYTES);

          try (var load = BackgroundWriters.start(cluster.client(), 2)) {
            load.awaitAcknowledged(50);
            // Kill the leader twice, so that leadership moves to the other data node and
            // back.
            for (var i = 0; i < 2; i++) {
              var killed = killLeader(cluster);
              load.awaitAcknowledged(50);
              killed.start();
              cluster.awaitAllServing();
            }
            witness.kill();
            load.awaitAcknowledged(50);
            witness.start();
            cluster.awaitAllServing();
            load.stop();
            load.verify(cluster);
          }
          cluster.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("all", "1");
          failOverWhenOnlyTheWitnessIsUpToDate(cluster, witness);
          assertLeaderAloneRejectsWrites(cluster, witness);
        });
  }

  private static void failOverWhenOnlyTheWitnessIsUpToDate(Cluster cluster, ClusterNode witness) {
    var behind = dataFollower(cluster, witness);
    behind.pause();
    for (var i = 0; i < 20; i++) {
      cluster.client().kv().put("newest/" + i, "here");
    }
    var dead = killLeader(cluster);
    behind.resume();
    cluster.awaitWritable(Cluster.TIMEOUT);
    for (var i = 0; i < 20; i++) {
      assertEquals("here", cluster.client().kv().get("newest/" + i).valueString().orElse("lost"));
    }
    assertEquals(behind, cluster.leader());
    witness.awaitLogged("transferring leadership", Cluster.TIMEOUT);
    dead.start();
    cluster.awaitAllServing();
  }

  private static void assertLeaderAloneRejectsWrites(Cluster cluster, ClusterNode witness) {
    var replica = dataFollower(cluster, witness);
    replica.kill();
    witness.kill();
    var kv = cluster.client().kv().withTimeout(Duration.ofSeconds(5));
    var rejection = assertThrows(QuorateException.class, () -> kv.put("key", "value"));
    TestLog.line("%s", rejection);
    assertTrue(rejection.toString().contains(replica.name()), rejection::toString);
    assertTrue(rejection.toString().contains(witness.name()), rejection::toString);
    replica.start();
    cluster.awaitWritable(Cluster.TIMEOUT);
    witness.start();
  }

  private static ClusterNode dataFollower(Cluster cluster, ClusterNode witness) {
    return cluster.followers().stream().filter(node -> node != witness).findFirst().orElseThrow();
  }

  private static ClusterNode killLeader(Cluster cluster) {
    var leader = cluster.leader();
    leader.kill();
    return leader;
  }

  private static String warnings(Cluster cluster) {
    return String.join("\n", cluster.client().admin().status().health().warnings());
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

  private static long size(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
