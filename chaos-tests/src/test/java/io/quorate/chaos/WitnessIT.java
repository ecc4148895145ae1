package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.Load;
import io.quorate.client.Bytes;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Two nodes with data and a witness, which votes and keeps the log. */
class WitnessIT {
  /** More than the nodes keep of their logs. */
  private static final int MEGABYTES = 24;

  private static final long SMALL = 2 << 20;

  @Test
  void oneOfTwoNodesTakesOverByItself() throws Exception {
    Cluster.named("witness")
        .nodes(2)
        .laterNodes(1)
        .set("replication.mode", "semi-sync")
        .set("replication.auto_failover", "true")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_keep_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(
            cluster -> {
              assertTrue(warnings(cluster).contains("nobody would take over"), warnings(cluster));
              writeMuch(cluster);
              var witness = cluster.node(3);
              witness.start("node.intended=witness");
              cluster.awaitAllServing(Cluster.SOON.multipliedBy(2)); // its first start
              Await.until(
                  "the witness votes",
                  Cluster.SOON,
                  () -> cluster.status(witness).role().equals("witness"),
                  cluster::describe);
              assertEquals("", warnings(cluster));
              assertTrue(cluster.status(witness).bytesReceived() < SMALL, cluster::describe);
              assertTrue(size(witness.group().resolve("state")) < SMALL);

              try (var load = Load.start(cluster.client(), 2)) {
                load.awaitAcknowledged(50);
                for (var i = 0; i < 2; i++) { // there and back
                  var killed = killedLeader(cluster);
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
              cluster.client().kv().withConcern(WriteConcern.parse("all:applied")).put("all", "1");
              onlyTheWitnessHasTheNewestLog(cluster, witness);
              refusedWithoutTheOthers(cluster, witness);
            });
  }

  private static void onlyTheWitnessHasTheNewestLog(Cluster cluster, ClusterNode witness) {
    var behind = other(cluster, witness);
    behind.pause();
    for (var i = 0; i < 20; i++) {
      cluster.client().kv().put("newest/" + i, "here");
    }
    var dead = killedLeader(cluster);
    behind.resume();
    cluster.awaitWritable(Cluster.SOON);
    for (var i = 0; i < 20; i++) {
      assertEquals("here", cluster.client().kv().get("newest/" + i).valueString().orElse("lost"));
    }
    assertEquals(behind, cluster.leader());
    witness.awaitLogged("hands leadership over", Cluster.SOON);
    dead.start();
    cluster.awaitAllServing();
  }

  private static void refusedWithoutTheOthers(Cluster cluster, ClusterNode witness) {
    var replica = other(cluster, witness);
    replica.kill();
    witness.kill();
    var kv = cluster.client().kv().withTimeout(Duration.ofSeconds(5));
    var refused = assertThrows(QuorateException.class, () -> kv.put("key", "value"));
    Report.line("%s", refused);
    assertTrue(refused.toString().contains(replica.name()), refused::toString);
    assertTrue(refused.toString().contains(witness.name()), refused::toString);
    replica.start();
    cluster.awaitWritable(Cluster.SOON);
    witness.start();
  }

  private static ClusterNode other(Cluster cluster, ClusterNode witness) {
    return cluster.followers().stream().filter(node -> node != witness).findFirst().orElseThrow();
  }

  private static ClusterNode killedLeader(Cluster cluster) {
    var leader = cluster.leader();
    leader.kill();
    return leader;
  }

  private static String warnings(Cluster cluster) {
    return String.join("\n", cluster.client().admin().status().warnings());
  }

  private static void writeMuch(Cluster cluster) {
    var value = new byte[1 << 20];
    var random = new Random(5); // else it would be compressed away
    for (var i = 0; i < MEGABYTES; i++) {
      random.nextBytes(value);
      cluster.client().kv().put(Bytes.utf8("much/" + i % 4), Bytes.of(value));
    }
  }

  private static long size(Path folder) throws IOException {
    try (var files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
