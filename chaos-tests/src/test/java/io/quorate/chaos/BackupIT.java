package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.CommandLine;
import io.quorate.chaos.load.Load;
import io.quorate.client.WrongClusterException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The worst day, as docs/runbooks.md has it: all machines are gone, and backups are left, which
 * were made under load while their sources were killed.
 */
class BackupIT {
  private static final int ROUNDS = Scale.of(1, 34);
  private static final int WRITERS = 4;

  /** Nodes start slowly beside writers that take all processors. */
  private static final Duration START = Duration.ofMinutes(3);

  @Test
  @Timeout(value = 60, unit = TimeUnit.MINUTES) // 100 backups on a busy machine
  void aClusterOfWhichOnlyABackupIsLeftHasAllAgain() throws Exception {
    Cluster.named("backup")
        // Slow enough that a source can be killed while it is copied; many rounds make more data.
        .set("transfer.rate_bytes_per_second", Scale.of(4, 128) + "MiB")
        // It is trimmed meanwhile, and does not double each backup.
        .set("change_log.bytes", "16MiB")
        .run(this::loseAll);
  }

  private void loseAll(Cluster cluster) throws Exception {
    var place = cluster.folder().resolve("backups");
    var quorate = new CommandLine(cluster.folder());
    try (var former = cluster.clientBuilder().build();
        var load = Load.start(former, WRITERS, 256)) {
      for (var round = 0; round < ROUNDS; round++) {
        for (var node : cluster.nodes()) {
          load.awaitAcknowledged(50);
          if (node == cluster.node(1 + round % 3)) {
            killWhileCopied(quorate, cluster, place, node);
          }
          InProcessCli.run(create(cluster, place, node)).expect(0);
        }
      }
      load.stop();
      var last = quorate.run(create(cluster, place, cluster.leader())).expect(0).json();
      var all = quorate.run("backup", "list", place.toString(), "-o", "json").expect(0).json();
      for (var backup : all) {
        requireRestores(cluster, place, backup);
      }
      cluster.nodes().forEach(ClusterNode::kill);
      cluster.nodes().forEach(ClusterNode::wipe);
      var first = cluster.node(1);
      var restored = quorate.run(restore(place, first)).expect(0).json();
      assertEquals(last.get("digest"), restored.get("digest"));
      cluster.nodes().forEach(ClusterNode::start);
      cluster.metAnew().awaitAllServing(START);
      load.verify(cluster);
      assertThrows(WrongClusterException.class, () -> former.kv().get("k"));
      Report.line("%d backups restored, at last %s: %s", all.size(), restored, load.ledger());
    }
  }

  /** Whatever comes of that backup: what is in the place afterwards restores. */
  private static void killWhileCopied(
      CommandLine quorate, Cluster cluster, Path place, ClusterNode source) throws Exception {
    var out = cluster.folder().resolve("interrupted").toFile();
    var backup = quorate.start(out, out, create(cluster, place, source));
    Await.until(
        source + " is copied",
        Cluster.SOON,
        () -> isCopied(source) || !backup.isAlive(),
        cluster::describe);
    source.kill();
    source.start();
    Report.line("%s was killed, and the backup ended with %d", source, backup.waitFor());
    cluster.awaitAllServing(START);
  }

  private static boolean isCopied(ClusterNode source) throws IOException {
    try (var checkpoints = Files.list(source.data().resolve("checkpoints"))) {
      return checkpoints.findAny().isPresent();
    }
  }

  /** Into a folder of its own, with the digest that the node had at that index. */
  private static void requireRestores(Cluster cluster, Path place, JsonNode backup)
      throws IOException {
    var folder = cluster.folder().resolve("restored");
    var restored =
        InProcessCli.run(
                restore(
                    place,
                    cluster.node(1),
                    "--detached",
                    "--id",
                    backup.get("id").asText(),
                    "--set",
                    "node.data_dir=" + folder))
            .expect(0)
            .json();
    assertEquals(backup.get("digest"), restored.get("digest"));
    DurableFiles.deleteTree(folder);
  }

  private static String[] restore(Path place, ClusterNode node, String... options) {
    var config = node.data().resolveSibling("node.yaml").toString();
    var command =
        Stream.of("backup", "restore", place.toString(), "--config", config, "-o", "json");
    return Stream.concat(command, Stream.of(options)).toArray(String[]::new);
  }

  private static String[] create(Cluster cluster, Path place, ClusterNode from) {
    var endpoints =
        cluster.nodes().stream().map(ClusterNode::address).collect(Collectors.joining(","));
    return new String[] {
      "backup",
      "create",
      place.toString(),
      "--from",
      from.name(),
      "--endpoints",
      endpoints,
      "--timeout",
      "60s",
      "-o",
      "json"
    };
  }
}
